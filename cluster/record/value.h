// What a key holds, as operations see it, and what an operation wants done to it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/record/elements_change.h"
#include "cluster/record/hlc.h"
#include "cluster/record/splices.h"
#include "cluster/record/type.h"

namespace cartwheel::cluster {

class ChunkedValue;

// Redis's numbered databases are part of a key's identity.
using Database = uint8_t;
inline constexpr Database kMaxDatabases = 16;

struct KeyRef {
  Database database = 0;
  std::string_view key;

  bool operator==(const KeyRef&) const = default;
};

// A live value: expired ones are never shown. `bytes` is valid as long as the read that returned it
// says; a collection has none.
struct Value {
  Type type = Type::kString;
  bool is_sparse = false;  // `bytes` is a table (sparse_string.h)
  std::string_view bytes;
  ExpireAt expire_at = kNoExpiry;
  int64_t written_at_ms = 0;  // of the last write that changed the value
  // What an atomic block has written into the string, and `bytes` does not have yet.
  const Splices* unstored = nullptr;
  // Has the bytes if the key is in chunks. `type` is then the one that clients are told.
  ChunkedValue* chunks = nullptr;

  // Whether `bytes` is the string. The functions of string_bytes.h read the others too.
  bool is_plain() const { return !is_sparse && unstored == nullptr && chunks == nullptr; }
  bool operator==(const Value&) const = default;
};

// The effect of one operation on one key. Borrows the operation's bytes or owns bytes it computed.
class Change {
 public:
  enum class Kind : uint8_t {
    kNone,      // the key stays as it is
    kPut,       // it becomes `type`, `bytes`, `expire_at`
    kSplice,    // the string that it is, or "", gets `splices`; its expiry becomes `expire_at`
    kDelete,    // it goes
    kExpire,    // the value stays, its expiry becomes `expire_at`
    kAdd,       // the integer that it is, or 0, becomes larger by `delta`; its expiry stays
    kElements,  // elements come and go in the collection that it is, or becomes
    kSibling,   // it gets a version of `type`, `bytes` and `expire_at` with the time `written_at`
  };

  Change() = default;
  static Change Put(std::string_view borrowed, ExpireAt expire_at, Type type = Type::kString);
  static Change PutOwned(std::string bytes, ExpireAt expire_at, Type type = Type::kString);
  static Change PutSparse(std::string table, ExpireAt expire_at);
  // `put` becomes a sibling beside the key's value. An earlier `time` keeps it hidden.
  static Change Sibling(Change put, Hlc time);
  static Change Splice(Splices splices, ExpireAt expire_at, Type type = Type::kString);
  static Change Delete();
  // A deletion that no client has asked for: the last item has gone, or the key has expired.
  static Change Vanish();
  static Change Expire(ExpireAt expire_at);
  static Change Add(int64_t delta);
  // Nothing if it changes nothing.
  static Change Elements(ElementsChange&& elements);
  static Change Elements(std::unique_ptr<ElementsChange> elements);

  Kind kind() const { return kind_; }
  Type type() const { return type_; }
  ExpireAt expire_at() const { return expire_at_; }
  void set_expire_at(ExpireAt expire_at) { expire_at_ = expire_at; }
  bool is_sparse() const { return is_sparse_; }
  const Splices& splices() const { return *splices_; }
  Splices& splices() { return *splices_; }
  bool vanishes() const { return vanishes_; }
  // Whether nothing that the key had before matters after the change.
  bool replaces_all() const {
    return kind_ == Kind::kPut || kind_ == Kind::kDelete ||
           (kind_ == Kind::kElements && elements_->replaces);
  }
  int64_t delta() const { return delta_; }
  Hlc written_at() const { return {static_cast<uint64_t>(delta_)}; }
  const ElementsChange& elements() const { return *elements_; }
  ElementsChange& elements() { return *elements_; }
  ElementsChange TakeElements() { return std::move(*elements_); }
  std::string_view bytes() const { return owns_ ? std::string_view(owned_) : borrowed_; }

 private:
  Kind kind_ = Kind::kNone;
  Type type_ = Type::kString;
  bool owns_ = false;
  bool is_sparse_ = false;
  bool vanishes_ = false;
  ExpireAt expire_at_ = kNoExpiry;
  int64_t delta_ = 0;  // also holds the time of a sibling
  std::string_view borrowed_;
  std::string owned_;
  std::unique_ptr<ElementsChange> elements_;
  std::unique_ptr<Splices> splices_;
};

}  // namespace cartwheel::cluster
