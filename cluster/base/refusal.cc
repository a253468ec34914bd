#include "cluster/base/refusal.h"

namespace cartwheel::cluster {

std::string_view Describe(Refusal refusal) {
  switch (refusal) {
    case Refusal::kNone: return "done";
    case Refusal::kWrongActor: return "meant for another incarnation of the replica";
    case Refusal::kFull: return "no room";
    case Refusal::kRebuilding: return "rebuilding its data";
    case Refusal::kBusy: return "busy, or not ready yet";
    case Refusal::kFailed: return "its disk failed or its record is damaged";
    case Refusal::kStale: return "asked under owners that are others by now";
    case Refusal::kNeedsWhole: return "it needs the whole copy";
    case Refusal::kTooLarge: return "the collection is too large to be sent at once";
  }
  return "unknown";
}

}  // namespace cartwheel::cluster
