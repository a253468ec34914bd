// What the operations on strings and on bits share: a key's bytes, once its type is known.
#pragma once

#include <algorithm>
#include <span>
#include <utility>

#include "cluster/record/string_bytes.h"
#include "server/ops/op.h"
#include "server/text/errors.h"

namespace cartwheel::server {

inline bool HoldsOtherType(const std::optional<cluster::Value>& value) {
  return value && value->type != cluster::Type::kString;
}

// False, with the error replied, when the key holds no string. An absent key is fine.
inline bool CheckString(const std::optional<cluster::Value>& value, OpOutput& out) {
  if (!HoldsOtherType(value)) return true;
  out.ReplyWrongType();
  return false;
}

// An absent key reads as the empty string. It has no bytes unless it is plain.
inline std::string_view BytesOf(const std::optional<cluster::Value>& value) {
  return value ? value->bytes : std::string_view();
}

// The expiry that a key keeps when its bytes change.
inline cluster::ExpireAt ExpiryOf(const std::optional<cluster::Value>& value) {
  return value ? value->expire_at : cluster::kNoExpiry;
}

// A string for an operation that reads and writes a few of its bytes, whatever its length and form.
// An absent key is the empty string. Each read sees all earlier writes.
class StringEditor {
 public:
  explicit StringEditor(const std::optional<cluster::Value>& value)
      : value_(value.value_or(cluster::Value{})) {}

  uint64_t length() const { return std::max(cluster::LengthOf(value_), splices_.end()); }
  // Behind the string's end it reads zeros.
  void Read(uint64_t offset, std::span<char> part) const {
    cluster::ReadPart(value_, offset, part);
    splices_.WriteOver(offset, part);
  }
  void Write(uint64_t offset, std::string_view bytes) { splices_.Write(offset, bytes); }
  bool has_changes() const { return !splices_.empty(); }
  // The key keeps its expiry.
  cluster::Change TakeChange() {
    return cluster::Change::Splice(std::move(splices_), value_.expire_at);
  }

 private:
  cluster::Value value_;
  cluster::Splices splices_;
};

}  // namespace cartwheel::server
