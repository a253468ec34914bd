#include "server/features/transfer/region_drain.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"

namespace cartwheel::server {

// ---- the asker

void RegionDrain::Begin() {
  is_last_round_ = false;
  Ask();
}

void RegionDrain::Ask() {
  question_ = Question<>();
  ++round_;
  for (const auto& [peer, since_ms] : member_.links()) {
    if (member_.node().ring().IsNear(peer)) continue;
    member_.node().peers().SendAnyway(peer, cluster::ReportTalk{EncodeTalk(AskDrained{round_})});
    question_.Await(peer);
  }
}

void RegionDrain::On(cluster::NodeId from, const TellDrained& told) {
  if (told.round == round_) question_.Take(from);
}

bool RegionDrain::IsOver() {
  if (question_.awaited().empty() && !std::exchange(is_last_round_, true)) Ask();
  return question_.awaited().empty();
}

// ---- a node of another region

void RegionDrain::On(cluster::NodeId from, const AskDrained& asked, Now now) {
  askers_.insert_or_assign(from, Asker{asked.round, calls_->MarkCalls()});
  Inspect(now);
}

void RegionDrain::Inspect(Now now) {
  std::erase_if(askers_, [&](const auto& each) {
    const auto& [node, asker] = each;
    if (!member_.links().contains(node)) return true;
    return calls_->HaveRun(asker.mark) && !member_.HasUncommitted() && IsDrainedTo(node, now) &&
           member_.Tell(node, EncodeTalk(TellDrained{asker.round}));
  });
}

bool RegionDrain::IsDrainedTo(cluster::NodeId node, Now now) const {
  cluster::Node& self = member_.node();
  return std::ranges::none_of(self.ring().regions(), [&](const cluster::Ring::Region& region) {
    if (!std::ranges::contains(region.members, node)) return false;
    const auto lag = self.regions().stream().LagOf(region, member_.node_driver().TimeOf(now));
    return lag.bytes > 0 || lag.hints > 0;
  });
}

}  // namespace cartwheel::server
