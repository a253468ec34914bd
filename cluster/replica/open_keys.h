// The keys that have effects of decisions which are not chosen yet, and what their records were
// before. A coordinator makes a decision in its replica at once, and takes it back (undo.h) if it
// loses its term first.
//
// Invariant: every change of a record of an open key leaves a before-image. No copy from another
// node is merged into an open key, since an undo would lose it.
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
  std::string_view record;  // empty if there was none
};

// Appends the images, which borrow from `bytes`. Returns false if the bytes are ill-formed.
bool ParseBeforeImages(std::string_view bytes, std::vector<BeforeImage>& images);

// The records as they were before their first change since Take.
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

  // Returns false if the record has an image already.
  bool Add(storage::Engine& engine, std::string_view store_key);

  Taken taken_;
  boost::unordered_flat_map<uint64_t, size_t> offsets_;  // by a hash of the store key
};

class OpenKeys {
 public:
  // While a Capture exists, every change of a record leaves its image in `images`.
  class Capture {
   public:
    enum class Kind : uint8_t {
      kOpens,  // the keys are open until Close
      kTrial,  // the caller keeps the changes, or undoes them, at once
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
  // Returns the images that a change of the key goes to, or nullptr if the key is not open.
  const BeforeImages* ImagesOf(const KeyRef& ref) const;

  // Call before the record changes.
  void BeforeChange(storage::Engine& engine, std::string_view store_key) {
    if (capturing_ != nullptr || !open_.empty()) Keep(engine, store_key);
  }

  // Opens the keys of stored images again, and fills in `stored.keys`. Further changes of them go
  // to `images`.
  void Reopen(BeforeImages::Taken& stored, BeforeImages& images);
  void Close(const BeforeImages::Taken& taken);

 private:
  struct Open {
    BeforeImages* images = nullptr;
    size_t count = 0;  // the number of the key's images that are not closed
  };

  void Keep(storage::Engine& engine, std::string_view store_key);

  // By a hash of the key. If two keys share a hash, both count as open, which only delays one.
  boost::unordered_flat_map<uint64_t, Open> open_;
  BeforeImages* capturing_ = nullptr;
  Capture::Kind kind_ = Capture::Kind::kOpens;
};

}  // namespace cartwheel::cluster
