// Carries the reply to a forwarded DYN.DUMP from the coordinator to the gateway. An export needs
// all of a key in one reply, however large the key is. So the gateway waits long for the reply. It
// does not ask the next owner meanwhile, because that owner would then be busy with the same dump.
//
// A reply travels as several ForwardReply messages, each with a part of kLongReplyPart bytes. A
// shorter part, which may be empty, is the last one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/members/peers.h"
#include "server/calls/origin.h"
#include "server/client/session.h"

namespace cartwheel::server {

inline constexpr size_t kLongReplyPart = 512UL << 10;

// Runs at the coordinator, and sends long replies part by part.
class LongReplySender {
 public:
  // Queues a reply. If `uncommitted` is true, the reply shows changes of this turn: it waits for
  // Committed, and becomes an error if the commit has failed.
  void Add(cluster::NodeId to, uint64_t sequence, std::string bytes, bool uncommitted) {
    replies_.push_back({to, sequence, std::move(bytes), uncommitted});
  }
  void Committed(bool committed);
  void PeerDown(cluster::NodeId peer);
  // Sends one part to each gateway that waits for a reply, unless too many bytes are already queued
  // for its link.
  void OnTime(cluster::Peers& peers, int64_t now_us);
  int64_t NextDeadline() const { return replies_.empty() ? INT64_MAX : next_us_; }

 private:
  struct Reply {
    cluster::NodeId to;
    uint64_t sequence;
    std::string bytes;
    bool uncommitted;
    size_t sent = 0;
  };

  std::list<Reply> replies_;
  int64_t next_us_ = 0;
};

// Runs at the gateway, and puts the parts of long replies together.
class LongReplyReceiver {
 public:
  struct Reply {
    Origin origin;
    cluster::NodeId from;
    int64_t until_us;
    std::string bytes{};
  };

  void Await(uint64_t sequence, cluster::NodeId from, const Origin& origin, int64_t now_us);
  // Adds `part` to its reply. Returns the whole reply if this was the last part. Returns nullopt if
  // more parts follow, or if no such reply is awaited.
  std::optional<Reply> Take(uint64_t sequence, cluster::NodeId from, std::string_view part,
                            int64_t now_us);
  // Stops waiting for the replies that are overdue, and for those from the node `down`. Returns the
  // origins of these replies.
  std::vector<Origin> TakeLost(int64_t now_us, cluster::NodeId down = cluster::kNoNode);
  int64_t NextDeadline() const {
    int64_t earliest = INT64_MAX;
    for (const auto& [sequence, reply] : awaited_) earliest = std::min(earliest, reply.until_us);
    return earliest;
  }

 private:
  std::map<uint64_t, Reply> awaited_;
};

}  // namespace cartwheel::server
