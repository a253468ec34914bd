// The reasons why a replica refuses a request of another node. After a refusal it is certain that
// the replica has done nothing of what was asked.
#pragma once

#include <cstdint>
#include <string_view>

namespace cartwheel::cluster {

enum class Refusal : uint8_t {
  kNone = 0,        // no refusal: the replica has done what was asked
  kWrongActor = 1,  // the message is meant for another actor, or the node is not an owner
  kFull = 2,        // the node's disk or memory is full
  kRebuilding = 3,  // the replica is rebuilding, and cannot serve this request until it is done
  kBusy = 4,        // the node cannot serve the request now, for example because it is leaving
  kFailed = 5,      // the node's disk has failed, or its record of the key is damaged
  kStale = 7,       // the replica knows a later epoch of the partition than the sender does
  kNeedsWhole = 8,  // the replica lacks the data that a delta builds on, and needs the whole copy
  kTooLarge = 9,    // the collection is too large to be sent at once
};

// Earlier releases have used the numbers 6 and 10.
constexpr bool IsKnown(Refusal refusal) {
  return refusal <= Refusal::kTooLarge && refusal != Refusal{6};
}

// Returns a few words that describe the refusal, for messages to operators.
std::string_view Describe(Refusal refusal);

}  // namespace cartwheel::cluster
