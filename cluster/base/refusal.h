// Why a replica did not do what a coordinator asked of it. It is certain that it did nothing.
#pragma once

#include <cstdint>
#include <string_view>

namespace cartwheel::cluster {

enum class Refusal : uint8_t {
  kNone = 0,        // it did it
  kWrongActor = 1,  // its replica is another incarnation than the message was meant for
  kFull = 2,        // disk or memory
  kRebuilding = 3,  // it takes no hints before it has rebuilt its own data
  kBusy = 4,        // a queue has reached its limit
  kFailed = 5,      // its disk failed, or what it has of the key is damaged
  kClockAhead = 6,  // only earlier releases send it: the copy's time is far ahead of their clock
  kStale = 7,       // it knows of a later change of the partition's owners than the sender
  kNeedsWhole = 8,  // it lacks what the delta is made of
  kTooLarge = 9,    // the collection is too large to be sent at once
  kLaterTerm = 10,  // it has promised a later term than that of the decision
};
inline constexpr Refusal kLastRefusal = Refusal::kLaterTerm;

// A few words for the log.
std::string_view Describe(Refusal refusal);

}  // namespace cartwheel::cluster
