// The replies to a DYN.DUMP that one node has passed to another. An export needs each key whole,
// however large it is. So the gateway waits long, and does not ask the next owner, which would then
// be busy too.
//
// A reply travels as several ForwardReply messages of kLongReplyPart bytes. A shorter one ends it.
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
#include "server/client/session.h"

namespace cartwheel::server {

inline constexpr size_t kLongReplyPart = 512UL << 10;

// At the coordinator.
class LongReplySender {
 public:
  // `uncommitted`: the reply shows changes of this turn.
  void Add(cluster::NodeId to, uint64_t sequence, std::string bytes, bool uncommitted) {
    replies_.push_back({to, sequence, std::move(bytes), uncommitted});
  }
  void Committed(bool committed);
  void PeerDown(cluster::NodeId peer);
  // Sends a part to each node whose link has room.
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

// At the gateway.
class LongReplyReceiver {
 public:
  struct Reply {
    ReplyPlace place;
    cluster::NodeId from;
    int64_t until_us;
    std::string bytes{};
  };

  void Await(uint64_t sequence, cluster::NodeId from, ReplyPlace place, int64_t now_us);
  // Returns the reply if this was its last part.
  std::optional<Reply> Take(uint64_t sequence, cluster::NodeId from, std::string_view part,
                            int64_t now_us);
  // Gives up the replies that are overdue, or were to come from `down`. Returns their places.
  std::vector<ReplyPlace> TakeLost(int64_t now_us, cluster::NodeId down = cluster::kNoNode);
  int64_t NextDeadline() const {
    int64_t earliest = INT64_MAX;
    for (const auto& [sequence, reply] : awaited_) earliest = std::min(earliest, reply.until_us);
    return earliest;
  }

 private:
  std::map<uint64_t, Reply> awaited_;
};

}  // namespace cartwheel::server
