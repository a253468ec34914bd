#include "cluster/members/admission.h"

#include <algorithm>
#include <utility>

#include "cluster/base/node_name.h"
#include "cluster/members/change_rules.h"
#include "cluster/members/home_rules.h"
#include "cluster/ring/enough_owners.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

namespace {

// A waiting request is dropped if its node has not repeated it for this long.
constexpr int64_t kStillAsksUs = 3'000'000;
// The longest time for which a request is held back until all members have reported (MemberNews)
// whether they hold keys. The reports come within a few rounds of news, or else not for a long
// time.
constexpr int64_t kTellWithinUs = 5'000'000;

TopologyMember MemberOf(const JoinRequest& request) {
  return {.node = request.node,
          .address = request.address,
          .zone = request.zone,
          .weight = request.weight,
          .region = request.region};
}

}  // namespace

// ---- requests

std::string Admission::WhyNot(const JoinRequest& request) const {
  if (request.node == context_.options.self)
    return "two nodes have its id, its data directory was copied";
  if (request.holds_keys) {
    return "it holds keys itself; a node joins empty: start it on a new data directory";
  }
  const Topology& topology = agreed_.stored().topology;
  if (request.ring_hash != topology.ring_hash) {
    return "its ring-hash is " + std::string(NameOf(request.ring_hash)) +
           ", and the cluster was created with " + std::string(NameOf(topology.ring_hash));
  }
  if (topology.members.size() >= Ring::kMaxMembers) return "the cluster is full";
  std::vector<std::string_view> regions = {request.region};
  for (const auto& [node, pending] : pending_) regions.push_back(pending.member.region);
  if (std::string reason = WhyNotRegions(topology, regions); !reason.empty()) return reason;
  for (const TopologyMember& member : topology.members) {
    const bool is_there = member.node == context_.options.self || roster_.IsLinked(member.node);
    if (!member.gone && member.address == request.address && is_there) {
      return "it says that it is at " + Text(member.address) + ", where node " + Text(member.node) +
             " is; give it a cluster-announce-bus-ip of its own, or none";
    }
  }
  return {};
}

std::string Admission::WhyNotThere(const JoinRequest& request) const {
  const auto pending = pending_.find(request.node);
  if (pending == pending_.end() || IsThere(pending->second).value_or(true)) return {};
  const NodeAddress& address = pending->second.member.address;
  const NodeId found = addresses_.all().at(address).node;
  if (found == kNoNode) {
    return "it cannot be reached at " + Text(address) +
           "; cluster-announce-bus-ip and cluster-announce-bus-port say where it can";
  }
  return "it says that it is at " + Text(address) + ", where node " + Text(found) +
         " answers; give it a cluster-announce-bus-ip of its own, or none";
}

void Admission::Admit(const JoinRequest& request, int64_t now_us) {
  const auto [at, is_new] = pending_.try_emplace(request.node);
  Pending& pending = at->second;
  if (is_new || pending.member.address != request.address) {
    pending.first_us = now_us;
    addresses_.AskAt(request.address, now_us);
  }
  pending.member = MemberOf(request);
  pending.request = request;
  pending.last_us = now_us;
  PassOnFound(request.address);
}

void Admission::PassOnFound(const NodeAddress& at) {
  const NodeId proposer = roster_.Proposer();
  if (proposer == kNoNode || proposer == context_.options.self) return;
  for (const auto& [node, pending] : pending_) {
    if (pending.member.address != at || !IsThere(pending).value_or(false)) continue;
    context_.Add(MembershipContext::PassOn{.to = proposer, .request = pending.request});
  }
}

std::vector<NodeAddress> Admission::PendingAddresses() const {
  std::vector<NodeAddress> addresses;
  addresses.reserve(pending_.size());
  for (const auto& [node, pending] : pending_) addresses.push_back(pending.member.address);
  return addresses;
}

bool Admission::IsAwaited(const NodeAddress& address) const {
  return std::ranges::any_of(pending_, [&](const auto& entry) {
    return entry.second.member.address == address && !IsThere(entry.second).value_or(false);
  });
}

// Returns whether the asking node answers at the address that it names, or nullopt if that is not
// known yet. If the request is this node's own, it is enough that no other node answers there,
// since not every network lets a node connect to its own address.
std::optional<bool> Admission::IsThere(const Pending& pending) const {
  if (IsPlanted(Mutation::kRecordsUnreached)) return true;
  const AskedAddresses::Target* const target = addresses_.Find(pending.member.address);
  if (target == nullptr || target->over_us < pending.first_us) return std::nullopt;
  const NodeId found = target->node;
  return found == pending.member.node ||
         (found == kNoNode && pending.member.node == context_.options.self);
}

// ---- what a new member gets

// Returns the member whose recorded address the new node `asks` has now. Returns nullptr if there
// is no such member, or if `asks` is a member already.
const TopologyMember* Admission::WhoseAddressItHas(const TopologyMember& asks) const {
  if (FindMember(agreed_.known().topology, asks.node) != nullptr) return nullptr;
  const auto other =
      std::ranges::find_if(agreed_.known().topology.members, [&](const auto& member) {
        return !member.gone && member.node != asks.node && member.address == asks.address;
      });
  return other == agreed_.known().topology.members.end() ? nullptr : &*other;
}

bool Admission::MayOwnAtOnce(const TopologyMember& asks) const {
  return FindMember(agreed_.known().topology, asks.node) == nullptr &&
         (context_.options.auto_commit != AutoCommit::kNo ||
          MissingOwners(agreed_.known().topology) > 0 || WhoseAddressItHas(asks) != nullptr);
}

// Returns the entry that the node `asks` gets in the topology's list of members. `empty` says that
// the cluster holds no keys.
TopologyMember Admission::LetIn(const TopologyMember& asks, bool empty) const {
  TopologyMember member = asks;
  // A member may change only its address.
  if (const TopologyMember* const before = FindMember(agreed_.known().topology, asks.node)) {
    member = *before;
    member.address = asks.address;
    return member;
  }
  const TopologyMember* const place = WhoseAddressItHas(asks);
  if (place != nullptr && place->region == asks.region &&
      (place->weight > 0 || place->planned_weight)) {
    // A new node at a member's address is taken for the same machine with a new disk. So it gets
    // that member's weight.
    member.weight = place->weight;
    member.planned_weight = place->planned_weight;
    return member;
  }
  const bool owns = context_.options.auto_commit == AutoCommit::kYes ||
                    (context_.options.auto_commit == AutoCommit::kWhenEmpty && empty);
  if (!owns) member.planned_weight = std::exchange(member.weight, 0);
  return member;
}

std::vector<TopologyMember> Admission::Newcomers() const {
  std::vector<TopologyMember> newcomers;
  for (const auto& [node, pending] : pending_) {
    const bool is_new = FindMember(agreed_.known().topology, node) == nullptr;
    if (is_new && IsThere(pending).value_or(false))
      newcomers.push_back(LetIn(pending.member, /*empty=*/false));
  }
  return newcomers;
}

// ---- proposals

void Admission::OnTime(int64_t now_us) {
  ProposeDue(now_us);
  ProposeEnoughOwners(now_us);
}

int64_t Admission::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  for (const auto& [node, pending] : pending_) {
    const int64_t due_us =
        std::max(pending.first_us + context_.options.gather_us, propose_not_before_us_);
    const bool is_due = IsThere(pending).value_or(false) && roster_.CanPropose();
    next_us = std::min(next_us, is_due ? due_us : pending.last_us + kStillAsksUs + 1);
  }
  return next_us;
}

void Admission::ProposeDue(int64_t now_us) {
  if (!agreed_.is_member()) return;
  const auto own = own_address_.New();
  if (own && roster_.CanPropose() && !pending_.contains(context_.options.self)) {
    Admit(own_address_.RequestTo(*own, 0), now_us);
  }
  ForgetPending(now_us);
  if (now_us < propose_not_before_us_ || !roster_.CanPropose()) return;
  const Pending* first = nullptr;
  for (const auto& [node, pending] : pending_) {
    if (!IsThere(pending).value_or(false)) continue;
    if (first == nullptr || pending.first_us < first->first_us) first = &pending;
  }
  if (first == nullptr || now_us - first->first_us < context_.options.gather_us) return;
  // If the new node has the address of a member, that member's keys are lost with it. So these keys
  // do not count when the cluster is checked for being empty.
  const TopologyMember* const place = WhoseAddressItHas(first->member);
  const bool empty = roster_.IsKnownEmpty(place == nullptr ? kNoNode : place->node);
  if (!empty && MayBeFoundEmpty(now_us)) {
    propose_not_before_us_ = now_us + context_.options.ask_every_us;
    return;
  }
  std::vector<TopologyMember> members;
  members.reserve(pending_.size());
  for (const auto& [node, pending] : pending_) {
    if (IsThere(pending).value_or(false)) members.push_back(LetIn(pending.member, empty));
  }
  const Placing placing =
      empty && agreed_.known().topology.moves.empty() ? Placing::kAtOnce : Placing::kByMoves;
  Topology next = With(agreed_.known().topology, members, placing);
  const bool grows = OwningMembers(next).size() > OwningMembers(agreed_.known().topology).size();
  if (grows && !next.planned_rules && CountOwnersToBe(next) > next.n) {
    if (auto rules = WithLearnt(next, learnt_).planned_rules)
      next.tagging.change = Retagging{.next = {*std::move(rules)}};
  }
  agreed_.Propose(WithEnoughOwners(next, roster_.MembersAway(), placing), roster_.Answering(),
                  now_us);
}

void Admission::ForgetPending(int64_t now_us) {
  std::erase_if(pending_, [&](const auto& entry) {
    const TopologyMember* const member = FindMember(agreed_.known().topology, entry.first);
    const bool done = member != nullptr && member->address == entry.second.member.address;
    return done || now_us - entry.second.last_us > kStillAsksUs;
  });
}

// Whether the proposal should wait, because the cluster may still turn out to be empty. A member
// that has just joined has not reported yet whether it holds keys. If no member holds any, the
// waiting node can get its share at once.
bool Admission::MayBeFoundEmpty(int64_t now_us) const {
  if (roster_.SomebodyHoldsKeys()) return false;
  return std::ranges::any_of(pending_, [&](const auto& entry) {
    const Pending& pending = entry.second;
    return MayOwnAtOnce(pending.member) && now_us - pending.first_us < kTellWithinUs;
  });
}

// While there are too few owners, members that wait for CLUSTER COMMIT get their share without it.
void Admission::ProposeEnoughOwners(int64_t now_us) {
  if (!roster_.CanPropose() || MissingOwners(agreed_.known().topology) == 0) return;
  const bool at_once = roster_.IsKnownEmpty() && agreed_.known().topology.moves.empty();
  Topology next = WithEnoughOwners(agreed_.known().topology, roster_.MembersAway(),
                                   at_once ? Placing::kAtOnce : Placing::kByMoves);
  if (next == agreed_.known().topology) return;
  context_.Say("there are fewer than " + std::to_string(next.n) +
               " copies of each key: members that waited for CLUSTER COMMIT get their share now");
  agreed_.Propose(std::move(next), roster_.Answering(), now_us);
}

}  // namespace cartwheel::cluster
