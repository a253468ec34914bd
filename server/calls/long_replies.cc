#include "server/calls/long_replies.h"

#include <set>
#include <utility>

#include "cluster/wire/forward.h"

namespace cartwheel::server {
namespace {

// The gateway waits at most this long for the next part of a reply. In that time a node can dump a
// few hundred million items.
constexpr int64_t kLongReplyPatienceUs = 60'000'000;

}  // namespace

void LongReplySender::Committed(bool committed) {
  for (Reply& reply : replies_) {
    if (std::exchange(reply.uncommitted, false) && !committed)
      reply.bytes = "-TRYAGAIN the data directory of the key's node failed\r\n";
  }
}

void LongReplySender::PeerDown(cluster::NodeId peer) {
  replies_.remove_if([peer](const Reply& reply) { return reply.to == peer; });
}

void LongReplySender::OnTime(cluster::Peers& peers, int64_t now_us) {
  constexpr int64_t kEveryUs = 1000;
  next_us_ = now_us + kEveryUs;
  std::set<cluster::NodeId> served;
  replies_.remove_if([&](Reply& reply) {
    if (reply.uncommitted || peers.outbox().Backlog(reply.to) >= kLongReplyPart / 2 ||
        !served.insert(reply.to).second)
      return false;
    const std::string_view part = std::string_view(reply.bytes).substr(reply.sent, kLongReplyPart);
    reply.sent += part.size();
    return !peers.SendAnyway(reply.to,
                             cluster::ForwardReply{.sequence = reply.sequence, .reply = part}) ||
           part.size() < kLongReplyPart;
  });
}

void LongReplyReceiver::Await(uint64_t sequence, cluster::NodeId from, const Origin& origin,
                              int64_t now_us) {
  awaited_.emplace(sequence, Reply{origin, from, now_us + kLongReplyPatienceUs});
}

std::optional<LongReplyReceiver::Reply> LongReplyReceiver::Take(uint64_t sequence,
                                                                cluster::NodeId from,
                                                                std::string_view part,
                                                                int64_t now_us) {
  const auto found = awaited_.find(sequence);
  if (found == awaited_.end() || found->second.from != from) return std::nullopt;
  found->second.bytes += part;
  found->second.until_us = now_us + kLongReplyPatienceUs;
  if (part.size() == kLongReplyPart) return std::nullopt;
  return std::move(awaited_.extract(found).mapped());
}

std::vector<Origin> LongReplyReceiver::TakeLost(int64_t now_us, cluster::NodeId down) {
  std::vector<Origin> lost;
  std::erase_if(awaited_, [&](const auto& each) {
    const bool is_lost = each.second.from == down || each.second.until_us <= now_us;
    if (is_lost) lost.push_back(each.second.origin);
    return is_lost;
  });
  return lost;
}

}  // namespace cartwheel::server
