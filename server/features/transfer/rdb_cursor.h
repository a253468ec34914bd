// Passes over the fields of an RDB file without decoding values. A value has no length, so its end
// is found only by knowing its shape, also for types that do not exist here.
//
// After the first fault everything reads as 0.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "server/ops/rdb_objects.h"

namespace cartwheel::server {

// A shape has a letter for each field: s string, n number, t score as text, 4 and 8 so many bytes,
// a element of an array, m field of a module, M such fields up to their end. "(...)" is a number
// and so many times what stands inside.
struct RdbShape {
  std::string_view
      head;  // '#' is the number of items; without it there is one, or any number of 'm'
  std::string_view item;  // empty: the type is unknown
  std::string_view tail{};
  std::string_view foreign{};  // the name of a type that does not exist here
};
RdbShape ShapeOf(RdbObject object, bool is_valkey);

class RdbCursor {
 public:
  enum class State : uint8_t { kGood, kShort, kDamaged };

  explicit RdbCursor(std::string_view bytes) : bytes_(bytes) {}

  State state() const { return state_; }
  bool ok() const { return state_ == State::kGood; }
  std::string_view taken() const { return bytes_.substr(0, at_); }
  // The bytes that the compressed strings so far stand for.
  uint64_t expanded_bytes() const { return expanded_bytes_; }

  std::string_view Take(uint64_t length);
  uint64_t Little(size_t bytes);
  uint64_t Number() { return NumberAfter(Little(1)); }
  std::string String();
  // Returns the number at '#', or 1.
  uint64_t Skip(std::string_view shape);
  // Returns false at the end of a module's fields.
  bool SkipModuleField();

 private:
  uint64_t NumberAfter(uint64_t first);
  void SkipField(char letter);
  void SkipString();
  void Fail(State why) {
    if (ok()) state_ = why;
  }

  std::string_view bytes_;
  size_t at_ = 0;
  uint64_t expanded_bytes_ = 0;
  State state_ = State::kGood;
};

}  // namespace cartwheel::server
