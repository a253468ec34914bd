#include "cluster/decision/release_order.h"

#include <algorithm>
#include <utility>

#include "cluster/decision/own_team.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

void ReleaseOrder::Add(OwnTeam& earlier, OwnTeam& later) {
  storage::Check(earlier.term() != kNoTerm && later.term() != kNoTerm, "only a holder ties teams");
  if (IsPlanted(Mutation::kReleasesApart)) return;
  if (!std::exchange(is_last_of_this_turn_, true)) ties_.emplace_back();
  const auto find = [](Marks& marks, OwnTeam& team, LogIndex index) -> Mark& {
    const auto found = std::ranges::find_if(
        marks, [&](const Mark& mark) { return mark.team == &team && mark.term == team.term(); });
    return found != marks.end() ? *found : marks.emplace_back(Mark{&team, team.term(), index});
  };
  find(ties_.back().awaited, earlier, 0).index = earlier.replica().end();
  find(ties_.back().held, later, later.replica().log().state().log.end());
}

void ReleaseOrder::Forget(const OwnTeam& team) {
  const auto is_its = [&team](const Mark& mark) { return mark.team == &team; };
  for (Tie& tie : ties_) {
    for (Marks* const marks : {&tie.awaited, &tie.held})
      marks->erase(std::remove_if(marks->begin(), marks->end(), is_its), marks->end());
  }
}

void ReleaseOrder::ForEachTeam(const std::function<void(OwnTeam&)>& visit) const {
  for (const Tie& tie : ties_) {
    for (const Mark& mark : tie.awaited) visit(*mark.team);
    for (const Mark& mark : tie.held) visit(*mark.team);
  }
}

void ReleaseOrder::EndTies(Time now) {
  is_last_of_this_turn_ = false;
  const auto has_ended = [now](const Mark& mark) {
    return mark.team->IsReleasableOrOver(mark.term, mark.index, now);
  };
  while (!ties_.empty() && std::ranges::all_of(ties_.front().awaited, has_ended)) ties_.pop_front();
}

LogIndex ReleaseOrder::LastFreeOf(const OwnTeam& team) const {
  for (const Tie& tie : ties_) {
    for (const Mark& mark : tie.held) {
      if (mark.team == &team && mark.term == team.term()) return mark.index;
    }
  }
  return UINT64_MAX;
}

}  // namespace cartwheel::cluster
