#include "cluster/members/discovery.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace cartwheel::cluster {

// ---- questions

bool Discovery::IsLookedFor() const {
  return !agreed_.is_member() || agreed_.IsSingle() || own_address_.IsLost() ||
         !roster_.AreAllLinked();
}

void Discovery::ChooseTargets() {
  // A node that was taken out does not ask its seeds (the option cluster-join). It should join
  // again only when an operator says so, and not because of its old configuration.
  std::vector<NodeAddress> wanted =
      agreed_.is_taken_out() ? std::vector<NodeAddress>() : context_.options.seeds;
  wanted.insert(wanted.end(), addresses_.met().begin(), addresses_.met().end());
  if (agreed_.is_member()) {
    // A node that does not know its own address asks the linked members too, since each reply says
    // from which host the question came.
    const bool asks_all = own_address_.IsLost();
    for (const TopologyMember& member : agreed_.known().topology.members) {
      if (member.node == context_.options.self || member.gone) continue;
      if (roster_.IsLinked(member.node) && !asks_all) {
        std::erase(wanted, member.address);
      } else {
        std::ranges::copy(places_.PlacesOf(member.node), std::back_inserter(wanted));
      }
    }
    for (const auto& [address, node] : agreed_.former().by_address()) wanted.push_back(address);
    // This node also asks at its own recorded address, to see whether it is still reached there.
    if (!agreed_.IsSingle())
      wanted.push_back(FindMember(agreed_.known().topology, context_.options.self)->address);
  }
  std::ranges::copy(admission_.PendingAddresses(), std::back_inserter(wanted));
  addresses_.Keep(wanted);
}

// Whether questions are sent to the address at present. `looked_for` is the result of IsLookedFor:
// if it is true, all addresses are asked.
bool Discovery::IsAsked(const NodeAddress& address, bool looked_for) const {
  if (looked_for || admission_.IsAwaited(address) || own_address_.IsInvited(address)) return true;
  if (agreed_.former().by_address().contains(address)) return true;
  // A node without a configured host asks once at its own recorded address, to see whether it is
  // still reached there.
  return context_.options.address.host.empty() && !addresses_.all().at(address).tried &&
         FindMember(agreed_.known().topology, context_.options.self)->address == address;
}

void Discovery::OnTime(int64_t now_us) {
  ChooseTargets();
  const bool looked_for = IsLookedFor();
  for (auto& [address, target] : addresses_.all()) {
    if (now_us < target.next_us || !IsAsked(address, looked_for)) continue;
    target.nonce = context_.Random();
    // Without an answer by then, the question counts as lost and is sent again.
    target.next_us = now_us + context_.options.ask_timeout_us;
    JoinRequest request = own_address_.RequestTo(address, target.nonce);
    if (!agreed_.is_member()) request.cluster_id = joiner_.wanted_cluster();
    context_.Add(MembershipContext::Ask{.to = address, .request = std::move(request)});
  }
}

int64_t Discovery::NextDeadline() const {
  int64_t next_us = INT64_MAX;
  const bool looked_for = IsLookedFor();
  for (const auto& [address, target] : addresses_.all()) {
    if (target.next_us < next_us && IsAsked(address, looked_for)) next_us = target.next_us;
  }
  return next_us;
}

// ---- answers

void Discovery::NotAnswered(const NodeAddress& to, int64_t now_us) {
  AskedAddresses::Target* const target = addresses_.Find(to);
  if (target == nullptr) return;
  target->nonce = 0;
  target->tried = true;
  target->found = AskedAddresses::Found::kNothing;
  target->node = kNoNode;
  target->over_us = now_us;
  const bool in_a_hurry = !agreed_.is_member() || admission_.IsAwaited(to);
  target->next_us =
      now_us + (in_a_hurry ? context_.options.ask_every_us : context_.options.look_every_us);
}

void Discovery::Replied(const NodeAddress& to, const JoinReply& reply, int64_t now_us) {
  using Found = AskedAddresses::Found;
  const MembershipContext::Options& options = context_.options;
  AskedAddresses::Target* const target = addresses_.Find(to);
  if (target == nullptr || reply.nonce == 0 || reply.nonce != target->nonce) return;
  target->nonce = 0;
  target->tried = true;
  target->next_us = now_us + (agreed_.is_member() ? options.look_every_us : options.ask_every_us);
  target->node = reply.node;
  target->over_us = now_us;
  if (reply.node == options.self) {
    if (reply.boot_nonce != options.boot_nonce)
      return addresses_.TellRefusal(to,
                                    "it says that it is this node: its data directory was copied");
    target->found = Found::kSelf;
    return own_address_.FoundSelf(to);
  }
  own_address_.NoteSeenHost(reply.seen_host);
  admission_.PassOnFound(to);
  target->found =
      reply.verdict == JoinReply::Verdict::kUnformed ? Found::kUnformed : Found::kCluster;
  target->other_cluster = 0;
  if (target->found == Found::kCluster) OnCluster(to, reply, now_us);
  agreed_.NoteFormerAnswer(to, reply);
}

void Discovery::OnCluster(const NodeAddress& to, const JoinReply& reply, int64_t now_us) {
  if (!agreed_.is_member()) return joiner_.OnCluster(to, reply, now_us);
  if (reply.cluster_id != agreed_.known().topology.cluster_id)
    return joiner_.OnForeignCluster(to, reply, now_us);
  places_.FoundMember(reply.node, to);
  const bool complains = !reply.reason.empty() && !agreed_.former().by_address().contains(to);
  if (complains && addresses_.all().at(to).IsNews(reply.reason))
    context_.Say("the node at " + Text(to) + " does not find this one: " + reply.reason, true);
  if (!reply.record.empty()) agreed_.Learn(reply.node, reply.record, now_us);
}

}  // namespace cartwheel::cluster
