// Keeps track of the open keys: those that were changed by decisions which are not chosen yet. A
// coordinator applies a decision to its replica at once, and undoes it (undo.h) if it loses its
// term before the decision is chosen. For that it keeps before-images: the records as they were.
//
// Invariant: every change of a record of an open key leaves a before-image. No copy from another
// node is merged into an open key, since an undo would lose that copy.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

struct BeforeImage {
  std::string_view store_key;
  std::string_view record;  // empty if no record existed before the change

  // The image of a splice is not the whole record, but a 0 and the storage::Splicing that undoes
  // it.
  bool is_of_splice() const { return record.starts_with('\0'); }
};

// Parses `bytes` and appends the images to `images`. The images are views into `bytes`. Returns
// false if the bytes are ill-formed.
bool ParseBeforeImages(std::string_view bytes, std::vector<BeforeImage>& images);

// Collects before-images: each record as it was before its first change since the last call of
// Take. Until a record has such an image, each of its splices leaves one of its own. The images are
// encoded one after the other:
//
//   for each record: bytes store key, bytes record
class BeforeImages {
 public:
  struct Taken {
    std::string bytes;
    std::vector<uint64_t> keys;  // hashes of the keys that the images keep open
  };

  bool empty() const { return taken_.bytes.empty(); }
  Taken Take();

 private:
  friend class OpenKeys;

  // Adds the record, as it is stored now, as an image. Returns false if it already has an image
  // here. `splicing` is the change if that is one, and else nullptr.
  bool Add(storage::Engine& engine, std::string_view store_key, const storage::Splicing* splicing);

  Taken taken_;
  // Maps the hash of a store key to the offset of the image of that whole record in `taken_.bytes`.
  boost::unordered_flat_map<uint64_t, size_t> offsets_;
};

class OpenKeys {
 public:
  // While a Capture exists, every record that changes gets a before-image in `images`.
  class Capture {
   public:
    enum class Kind : uint8_t {
      kOpens,  // the changed keys become open, and stay open until Close
      kTrial,  // no key becomes open: the caller keeps or undoes the changes at once
    };

    Capture(OpenKeys& keys, BeforeImages& images, Kind kind);
    ~Capture() { keys_.capturing_ = nullptr; }
    Capture(const Capture&) = delete;
    Capture& operator=(const Capture&) = delete;

   private:
    OpenKeys& keys_;
  };

  bool empty() const { return open_.empty(); }
  bool Has(const KeyRef& ref) const { return !open_.empty() && ImagesOf(ref) != nullptr; }
  // Returns the BeforeImages that receives the images of the key's further changes, or nullptr if
  // the key is not open.
  const BeforeImages* ImagesOf(const KeyRef& ref) const;

  // Call this before a record changes. It keeps a before-image if a Capture exists or if the
  // record's key is open. Pass `splicing` if that is the change.
  void BeforeChange(storage::Engine& engine, std::string_view store_key,
                    const storage::Splicing* splicing = nullptr) {
    if (capturing_ != nullptr || !open_.empty()) Keep(engine, store_key, splicing);
  }

  // Opens the keys of images that were loaded from the disk, and fills in `stored.keys`. The
  // before-images of further changes of these keys go to `images`.
  void Reopen(BeforeImages::Taken& stored, BeforeImages& images);
  void Close(const BeforeImages::Taken& taken);

 private:
  struct Open {
    BeforeImages* images = nullptr;
    size_t count = 0;  // the number of the key's images that have not been passed to Close
  };

  void Keep(storage::Engine& engine, std::string_view store_key, const storage::Splicing* splicing);

  // The open keys, by their keyed hashes.
  boost::unordered_flat_map<uint64_t, Open> open_;
  BeforeImages* capturing_ = nullptr;
  Capture::Kind kind_ = Capture::Kind::kOpens;
};

}  // namespace cartwheel::cluster
