#include "cluster/members/join_service.h"

#include <algorithm>
#include <utility>

#include "cluster/members/register_codec.h"
#include "cluster/wire/protocol.h"

namespace cartwheel::cluster {

JoinReply JoinService::OnRequest(const JoinRequest& request, const std::string& from_host,
                                 int64_t now_us) {
  using Verdict = JoinReply::Verdict;
  const MembershipContext::Options& options = context_.options;
  JoinReply reply{.nonce = request.nonce,
                  .node = options.self,
                  .boot_nonce = options.boot_nonce,
                  .cluster_id = 0,
                  .members = 0,
                  .verdict = Verdict::kUnformed,
                  .seen_host = from_host,
                  .reason = {},
                  .record = {}};
  const bool is_self = request.node == options.self && request.boot_nonce == options.boot_nonce;
  JoinRequest complete = request;
  if (complete.address.host.empty()) complete.address.host = from_host;
  if (!is_self && !request.record.empty()) agreed_.Learn(request.node, request.record, now_us);
  // A node that was taken out still sends its record to the nodes of its former cluster. It may be
  // the only node that has this record, or the only one that the asking node can reach.
  const bool tells_as_former =
      agreed_.has_stored() && agreed_.is_taken_out() &&
      request.cluster_id == agreed_.stored().topology.cluster_id &&
      (FindMember(agreed_.stored().topology, request.node) != nullptr || IsBehind(request));
  if (!tells_as_former && (!agreed_.has_stored() || !agreed_.is_member())) {
    if (request.boot_nonce == 0) addresses_.Meet(complete.address);
    return reply;
  }
  if (agreed_.IsSingle() && !is_self) {
    joiner_.MeetBack(request, complete.address);
    own_address_.NoteAskedAt(request.asked);
  }
  reply.cluster_id = agreed_.stored().topology.cluster_id;
  reply.members = agreed_.stored().topology.members.size();
  reply.verdict = Verdict::kFormed;
  if (tells_as_former) {
    reply.record = EncodedRecord();
  } else if (const auto why =
                 WhyNoCommonProtocol(request.oldest_protocol, request.newest_protocol)) {
    reply.verdict = Verdict::kRefused;
    reply.reason = "it " + *why;
  } else if (!is_self && request.cluster_id == reply.cluster_id) {
    Judge(request, complete, reply, now_us);
  }
  return reply;
}

// Sets the verdict in `reply` for a request that names this node's cluster. `complete` is the same
// request, but if that names no host, it has the host from which the connection came.
void JoinService::Judge(const JoinRequest& request, const JoinRequest& complete, JoinReply& reply,
                        int64_t now_us) {
  using Verdict = JoinReply::Verdict;
  const TopologyMember* const member = FindMember(agreed_.stored().topology, request.node);
  if (member != nullptr && request.node != context_.options.self) {
    reply.verdict = Verdict::kMember;
    reply.record = EncodedRecord();
    // If the member names no host, its connection may have come through a proxy. So that address is
    // used to try a link, but is not written to the topology.
    places_.FoundMember(request.node, complete.address);
    if (request.address.host.empty() || member->address == request.address) return;
    admission_.Admit(complete, now_us);
    reply.reason = admission_.WhyNotThere(complete);
  } else if (IsBehind(request)) {
    reply.verdict = Verdict::kRefused;
    reply.reason = "it was taken out of the cluster";
    reply.record = EncodedRecord();
  } else if (std::string reason = admission_.WhyNot(complete); !reason.empty()) {
    reply.verdict = Verdict::kRefused;
    reply.reason = std::move(reason);
  } else {
    reply.verdict = Verdict::kPending;
    admission_.Admit(complete, now_us);
    reply.reason = admission_.WhyNotThere(complete);
    if (reply.reason.empty() && recovery_.has_warned() && roster_.MissesMajority())
      reply.reason = roster_.WhyNoMajority();
  }
}

void JoinService::OnPassedOn(const JoinRequest& request, int64_t now_us) {
  if (!agreed_.has_stored() || !agreed_.is_member() ||
      request.cluster_id != agreed_.stored().topology.cluster_id)
    return;
  const bool is_member = FindMember(agreed_.stored().topology, request.node) != nullptr;
  // No request to join: it only says where a member was found (address_spreader.h).
  if (request.boot_nonce == 0) {
    if (is_member) places_.HeardOf(request.node, request.asked);
  } else if (roster_.Proposer() == context_.options.self &&
             (is_member || admission_.WhyNot(request).empty())) {
    admission_.Admit(request, now_us);
  }
}

// Whether the asking node has an earlier record of this cluster than this node has. By that record
// it may still take itself for a member.
bool JoinService::IsBehind(const JoinRequest& request) const {
  const auto record = DecodeChosen(request.record);
  return record && request.cluster_id == agreed_.stored().topology.cluster_id &&
         record->epoch < agreed_.stored().record.epoch;
}

std::string JoinService::EncodedRecord() const {
  return EncodeRegisterMessage(Chosen{agreed_.stored().record});
}

}  // namespace cartwheel::cluster
