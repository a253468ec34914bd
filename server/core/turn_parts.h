// The parts that take part in each turn (invoke/turn_part.h), and the messages that they claim.
//
// Each step reaches the parts in the order in which they were added. It reaches only those that
// override it, so a part costs nothing in the steps that it does not need.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <type_traits>
#include <variant>
#include <vector>

#include "cluster/wire/message.h"
#include "server/invoke/turn_part.h"

namespace cartwheel::server {

class TurnParts {
 public:
  // The parts must outlive the last step.
  template <typename... Part>
  void Add(Part&... parts) {
    (AddOne(parts), ...);
  }

  // From now on each message of these kinds goes to `part.On(peer, message, now)`.
  template <typename... Kind>
  void Claim(auto& part) {
    (takers_[boost::mp11::mp_find<cluster::Message, Kind>::value].emplace_back(
         [&part](cluster::NodeId peer, const cluster::Message& message, Now now) {
           part.On(peer, std::get<Kind>(message), now);
         }),
     ...);
  }

  void On(cluster::NodeId peer, const cluster::Message& message, Now now) const {
    for (const Taker& take : takers_[message.index()]) take(peer, message, now);
  }
  void PeerUp(cluster::NodeId peer, Now now) const {
    for (TurnPart* const part : peer_up_) part->PeerUp(peer, now);
  }
  void PeerDown(cluster::NodeId peer, Now now) const {
    for (TurnPart* const part : peer_down_) part->PeerDown(peer, now);
  }
  // The parts behind the one that holds the session are not asked.
  bool HoldIfNeeded(Session& session, const Command& command, Now now) const {
    for (TurnPart* const part : hold_) {
      if (part->HoldIfNeeded(session, command, now)) return true;
    }
    return false;
  }
  void Tick(Now now) const {
    for (TurnPart* const part : tick_) part->Tick(now);
  }
  int64_t NextDeadline() const {
    int64_t next_us = INT64_MAX;
    for (const TurnPart* const part : deadline_) next_us = std::min(next_us, part->NextDeadline());
    return next_us;
  }
  void Inspect(Now now) const {
    for (TurnPart* const part : inspect_) part->Inspect(now);
  }
  void BeforeCommit(Now now) const {
    for (TurnPart* const part : before_commit_) part->BeforeCommit(now);
  }
  void AfterCommit(const storage::Error* failure, Now now) const {
    for (TurnPart* const part : after_commit_) part->AfterCommit(failure, now);
  }
  void AfterCopies(const storage::Error* failure, Now now) const {
    for (TurnPart* const part : after_copies_) part->AfterCopies(failure, now);
  }
  void EndTurn(bool has_own_replies, Now now) const {
    for (TurnPart* const part : end_turn_) part->EndTurn(has_own_replies, now);
  }

 private:
  using List = std::vector<TurnPart*>;
  using Taker = std::function<void(cluster::NodeId, const cluster::Message&, Now)>;

  template <typename Part>
  void AddOne(Part& part) {
    static_assert(std::is_final_v<Part>, "only a final class shows all steps that it overrides");
    AddIfOverridden(&Part::PeerUp, part, peer_up_);
    AddIfOverridden(&Part::PeerDown, part, peer_down_);
    AddIfOverridden(&Part::HoldIfNeeded, part, hold_);
    AddIfOverridden(&Part::Tick, part, tick_);
    AddIfOverridden(&Part::NextDeadline, part, deadline_);
    AddIfOverridden(&Part::Inspect, part, inspect_);
    AddIfOverridden(&Part::BeforeCommit, part, before_commit_);
    AddIfOverridden(&Part::AfterCommit, part, after_commit_);
    AddIfOverridden(&Part::AfterCopies, part, after_copies_);
    AddIfOverridden(&Part::EndTurn, part, end_turn_);
  }

  // The pointer to an inherited member has the type of the class that declares the member.
  template <typename Step, typename Declarer>
  static void AddIfOverridden(Step Declarer::* /*step*/, TurnPart& part, List& list) {
    if (!std::is_same_v<Declarer, TurnPart>) list.push_back(&part);
  }

  List peer_up_, peer_down_, hold_, tick_, deadline_, inspect_;
  List before_commit_, after_commit_, after_copies_, end_turn_;
  std::array<std::vector<Taker>, std::variant_size_v<cluster::Message>> takers_;
};

}  // namespace cartwheel::server
