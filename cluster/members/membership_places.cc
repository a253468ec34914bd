// Where the members are: what each says of itself, where it is found, what the record says.
#include <algorithm>
#include <utility>

#include "cluster/base/node_name.h"
#include "cluster/members/membership.h"
#include "cluster/members/register_codec.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

// Members that start together have found each other long before.
constexpr int64_t kApartForUs = 5'000'000;

TopologyMember MemberOf(const JoinRequest& request) {
  return {.node = request.node,
          .address = request.address,
          .zone = request.zone,
          .weight = request.weight};
}

// "A", "A and B", "A, B and C".
std::string AsList(const std::vector<std::string>& words) {
  std::string text;
  for (size_t i = 0; i < words.size(); ++i) {
    if (i > 0) text += i + 1 < words.size() ? ", " : " and ";
    text += words[i];
  }
  return text;
}

}  // namespace

// ---- this node

// A node that was found where the record has it stays there. That of a cluster of one may be a name
// that leads nowhere for others.
NodeAddress Membership::OwnAddress() const {
  if (!options_.address.host.empty()) return options_.address;
  if (formed() && !IsSingle()) {
    const NodeAddress& recorded = FindMember(known_->topology, options_.self)->address;
    const auto target = targets_.find(recorded);
    if (target != targets_.end() && target->second.found == Found::kSelf) return recorded;
  }
  if (!self_found_.host.empty()) return self_found_;
  const bool listens_at_one = !options_.listens_at.empty();
  return {.host = listens_at_one ? options_.listens_at : seen_host_, .port = options_.address.port};
}

// What the record is to say of it instead of what it does; nullopt: nothing else, or it is not
// known yet.
std::optional<NodeAddress> Membership::NewOwnAddress() const {
  if (!formed()) return std::nullopt;
  const NodeAddress& recorded = FindMember(known_->topology, options_.self)->address;
  if (options_.address.host.empty() && !IsSingle()) {
    const auto target = targets_.find(recorded);
    if (target == targets_.end() || !target->second.tried) return std::nullopt;
  }
  NodeAddress own = OwnAddress();
  if (own.host.empty() || own == recorded) return std::nullopt;
  return own;
}

// It is not where the record has it, and does not know where it is.
bool Membership::IsLost() const {
  if (!formed() || IsSingle() || !OwnAddress().host.empty()) return false;
  const auto target = targets_.find(FindMember(known_->topology, options_.self)->address);
  return target != targets_.end() && target->second.tried;
}

void Membership::FoundSelf(const NodeAddress& at) {
  const bool was_given = std::ranges::find(options_.seeds, at) != options_.seeds.end() ||
                         std::ranges::find(met_, at) != met_.end();
  if (was_given) self_found_ = at;
}

// To the one that proposes changes, until the record follows.
void Membership::TellOwnAddress(int64_t now_us) {
  const auto own = NewOwnAddress();
  if (!own || topology() == nullptr || ReachesMajority()) {
    apart_since_us_ = -1;
    said_apart_ = false;
    const NodeId proposer = Proposer();
    if (own && proposer != kNoNode && proposer != options_.self) {
      outputs_.emplace_back(PassOn{.to = proposer, .request = RequestTo(*own, 0)});
    }
    return;
  }
  if (apart_since_us_ < 0) apart_since_us_ = now_us;
  if (now_us - apart_since_us_ < kApartForUs || std::exchange(said_apart_, true)) return;
  Say("the new address " + Text(*own) + " of this node cannot be agreed on yet: " + WhyNoMajority(),
      true);
}

JoinRequest Membership::RequestTo(const NodeAddress& to, uint64_t nonce) const {
  NodeAddress address = OwnAddress();
  // It is where the record has it until it knows better. Whoever is asked sees where it is.
  const bool is_sure = !formed() || IsSingle() || !options_.address.host.empty() || NewOwnAddress();
  if (!is_sure) address.host.clear();
  return {.nonce = nonce,
          .node = options_.self,
          .boot_nonce = IsInvited(to) ? 0 : options_.boot_nonce,
          .cluster_id = formed() ? known_->topology.cluster_id : wanted_,
          .holds_keys = HoldsKeys(),
          .asked = to,
          .address = address,
          .zone = options_.zone,
          .weight = options_.weight,
          .record = topology() == nullptr ? std::string()
                                          : EncodeRegisterMessage(Chosen{committed_->record}),
          .ring_hash = options_.ring_hash};
}

// ---- the others

std::vector<NodeAddress> Membership::PlacesOf(NodeId node) const {
  const auto found = places_.Of(node);
  std::vector<NodeAddress> places(found.begin(), found.end());
  if (IsPlanted(Mutation::kDialsRecordOnly)) places.clear();
  const TopologyMember* const member = known_ ? FindMember(known_->topology, node) : nullptr;
  const bool is_listed =
      member == nullptr || std::ranges::find(places, member->address) != places.end();
  if (!is_listed) places.push_back(member->address);
  return places;
}

// Others may miss it, and not know where to look.
void Membership::FoundMember(NodeId node, const NodeAddress& at) {
  if (!formed() || node == options_.self || at.host.empty()) return;
  const TopologyMember* const member = FindMember(known_->topology, node);
  if (member == nullptr || !places_.Note(node, at)) return;
  found_.push_back(node);
  if (at == member->address) return;
  for (const auto& [to, peer] : peers_) {
    if (peer.linked && to != node) TellPlace(to, *member, at);
  }
}

// The node was found where it was `asked`. A member of an earlier version reads that it is where
// the record has it.
void Membership::TellPlace(NodeId to, const TopologyMember& member, const NodeAddress& at) {
  outputs_.emplace_back(PassOn{.to = to,
                               .request = {.nonce = 0,
                                           .node = member.node,
                                           .boot_nonce = 0,
                                           .cluster_id = known_->topology.cluster_id,
                                           .asked = at,
                                           .address = member.address,
                                           .zone = member.zone,
                                           .weight = std::max(member.weight, 1U),
                                           .record = {}}});
}

void Membership::TellPlaces(NodeId to) {
  if (!formed()) return;
  for (const TopologyMember& member : known_->topology.members) {
    const auto places = places_.Of(member.node);
    if (member.node == to || places.empty() || places.front() == member.address) continue;
    TellPlace(to, member, places.front());
  }
}

// ---- a node is recorded only where it has been reached

bool Membership::IsAwaited(const NodeAddress& address) const {
  return std::ranges::any_of(pending_, [&](const auto& entry) {
    return entry.second.member.address == address && !IsThere(entry.second).value_or(false);
  });
}

// An operator has said so to a member, and no member is there yet.
bool Membership::IsInvited(const NodeAddress& address) const {
  return formed() && !IsSingle() && std::ranges::find(met_, address) != met_.end() &&
         FindMember(known_->topology, targets_.at(address).node) == nullptr;
}

// `looked_for`: as IsLookedFor says.
bool Membership::IsAsked(const NodeAddress& address, bool looked_for) const {
  if (looked_for || IsAwaited(address) || IsInvited(address)) return true;
  if (former_.by_address().contains(address)) return true;
  // Whether this node is where the record has it is found out once.
  return options_.address.host.empty() && !targets_.at(address).tried &&
         FindMember(known_->topology, options_.self)->address == address;
}

// nullopt: it is not known yet. Two that listen at one address, or one whose address is another's,
// are found out so. Not every network leads a node back to itself.
std::optional<bool> Membership::IsThere(const Pending& pending) const {
  if (IsPlanted(Mutation::kRecordsUnreached)) return true;
  const auto target = targets_.find(pending.member.address);
  if (target == targets_.end() || target->second.over_us < pending.first_us) return std::nullopt;
  const NodeId found = target->second.node;
  return found == pending.member.node || (found == kNoNode && pending.member.node == options_.self);
}

std::string Membership::WhyNotThere(const JoinRequest& request) const {
  const auto pending = pending_.find(request.node);
  if (pending == pending_.end() || IsThere(pending->second).value_or(true)) return {};
  const NodeAddress& address = pending->second.member.address;
  const NodeId found = targets_.at(address).node;
  if (found == kNoNode) {
    return "it cannot be reached at " + Text(address) +
           "; cluster-announce-bus-ip and cluster-announce-bus-port say where it can";
  }
  return "it says that it is at " + Text(address) + ", where node " + Text(found) +
         " answers; give it a cluster-announce-bus-ip of its own, or none";
}

void Membership::Admit(const JoinRequest& request, int64_t now_us) {
  const auto [at, is_new] = pending_.try_emplace(request.node);
  Pending& pending = at->second;
  if (is_new || pending.member.address != request.address) {
    pending.first_us = now_us;
    targets_[request.address].next_us = now_us;
  }
  pending.member = MemberOf(request);
  pending.request = request;
  pending.last_us = now_us;
  PassOnFound(request.address);
}

// To who proposes, once it has been reached from here.
void Membership::PassOnFound(const NodeAddress& at) {
  const NodeId proposer = Proposer();
  if (proposer == kNoNode || proposer == options_.self) return;
  for (const auto& [node, pending] : pending_) {
    if (pending.member.address != at || !IsThere(pending).value_or(false)) continue;
    outputs_.emplace_back(PassOn{.to = proposer, .request = pending.request});
  }
}

// ---- what a change waits for

std::string Membership::WhyNoMajority() const {
  const std::set<NodeId> answering = Answering();
  std::vector<std::string> away;
  for (const NodeId voter : committed_->record.voters) {
    const TopologyMember* const member = FindMember(committed_->topology, voter);
    if (answering.contains(voter) || member == nullptr) continue;
    away.push_back(Text(member->address));
  }
  if (away.size() == 1) {
    return "it needs the member at " + away.front() +
           ", which does not answer; start it, or see CLUSTER RECOVER if its data are lost";
  }
  return std::to_string(away.size()) + " of the " +
         std::to_string(committed_->record.voters.size()) +
         " members that decide do not answer: " + AsList(away) +
         "; start them, or see CLUSTER RECOVER if their data are lost";
}

}  // namespace cartwheel::cluster
