// What clients did with one key by plain reads and writes, and whether one server could have given
// their replies. The first letter of the key says what it holds: `t` a text, `n` a number, `h` a
// hash with one field, `l` a list. Sloppy calls use two more: `s` a text that is only set and
// deleted, and `c` a number that only grows. Each call's command must fit that letter.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/random.h"
#include "tests/sim/history.h"

namespace cartwheel::sim {

struct ExactCall {
  enum class Kind : uint8_t {
    kRead,
    kSet,     // of a list: RPUSH
    kChange,  // builds on the value: APPEND, INCR, HINCRBY, LPOP
    kDelete,
    kExpire,
  };
  enum class Outcome : uint8_t {
    kUnanswered,  // it happens at any later time, or never
    kUncertain,   // it happens before `next_write_us`, or never
    kRefused,
    kAcknowledged,
  };

  Kind kind = Kind::kRead;
  std::string value{};  // that it writes; of kExpire, the milliseconds
  // In microseconds of the true time.
  int64_t invoked = 0;
  int64_t returned = INT64_MAX;
  // When the first write of its team was acknowledged that was sent after its reply.
  int64_t next_write_us = INT64_MAX;
  Outcome outcome = Outcome::kUnanswered;
  std::string reply{};  // empty for nil; a list is its elements, each with a comma behind it
  // Its reply promises nothing, and it happens at any later time. A later SET may hide a SET.
  bool is_sloppy = false;

  // `number` makes the call's value differ from that of any other call.
  static ExactCall Draw(const std::string& key, uint64_t number, bool may_expire, Random& random);
  std::vector<std::string> Command(const std::string& key) const;
  // An error begins with '-'.
  void Answer(const std::string& text, int64_t now_us);
};

// Clients take another key when this returns true. A few more calls may follow.
bool IsFull(const std::vector<ExactCall>& calls);

// Returns the rule of exact_world.h that the history breaks, or nullopt. Its last call is a read
// after all faults have healed. No two clocks differ by more than `skew_us`.
std::optional<Violation> CheckExact(const std::string& key, const std::vector<ExactCall>& calls,
                                    int64_t skew_us = 0);

}  // namespace cartwheel::sim
