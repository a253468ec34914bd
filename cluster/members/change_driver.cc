#include "cluster/members/change_driver.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {

std::string ChangeDriver::WhyNot(const MemberChange& change) const {
  if (!agreed_.is_formed()) return kInNoCluster;
  return WhyNotChange(change, *agreed_.topology(), roster_, context_.options.self);
}

std::string ChangeDriver::Begin(const MemberChange& change, int64_t now_us) {
  if (NeedsRecovery(change)) return RecoverWith(change, now_us);
  if (!agreed_.is_formed()) return kInNoCluster;
  constexpr size_t kMostWaiting = 16;
  if (wanted_.size() == kMostWaiting) return "another change is under way";
  Topology before = *agreed_.topology();
  for (const MemberChange& earlier : wanted_) before = Changed(earlier, before, roster_);
  MemberChange pinned = Pinned(change, before);
  std::string reason = WhyNotChange(pinned, before, roster_, context_.options.self);
  if (!reason.empty()) return reason;
  wanted_.push_back(std::move(pinned));
  OnTime(now_us);
  return {};
}

// Proposes the first change until the topology contains it, so again if another member's change
// was chosen first. The need for a recovery is checked again too: if the voters were lost just
// before the operator forced a move of the home, Begin did not know that yet.
void ChangeDriver::OnTime(int64_t now_us) {
  const auto forced =
      std::ranges::find_if(wanted_, [this](const auto& each) { return NeedsRecovery(each); });
  if (forced != wanted_.end()) RecoverWith(*forced, now_us);
  if (wanted_.empty() || !agreed_.IsReadyToPropose()) return;
  Topology next = Changed(wanted_.front(), agreed_.known().topology, roster_);
  if (next == agreed_.known().topology) return wanted_.pop_front();
  if (const std::string reason = WhyNot(wanted_.front()); !reason.empty()) {
    context_.Say("a change of the members came to nothing: " + reason, true);
    return Drop();
  }
  agreed_.Propose(std::move(next), roster_.Answering(), now_us);
}

bool ChangeDriver::NeedsRecovery(const MemberChange& change) const {
  const auto* const home = std::get_if<MoveHome>(&change);
  return home != nullptr && home->is_forced && roster_.MissesMajority();
}

std::string ChangeDriver::RecoverWith(const MemberChange& change, int64_t now_us) {
  const auto& home = std::get<MoveHome>(change);
  std::string reason = WhyNotHome(home, *agreed_.topology(), roster_);
  if (reason.empty()) reason = recovery_.Recover(home.region, now_us);
  if (reason.empty()) Drop();
  return reason;
}

}  // namespace cartwheel::cluster
