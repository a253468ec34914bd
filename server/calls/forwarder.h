// The commands that this node has passed to their coordinators, until each has its reply.
//
// A write may run only within a short window of time (cluster::Forward). So when its coordinator
// falls silent, the client is told UNCERTAIN as soon as the window has closed. A write that a busy
// coordinator reads after the window has done nothing, and is sent again with a longer one.
//
// One client's writes at one coordinator form a line, and those under way share one window. So no
// write runs after an earlier one of its line came too late. Further writes wait here while the
// window is nearly over, and leave in order when all earlier ones are answered.
//
// Time is monotonic microseconds.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/coordinator/node.h"
#include "cluster/members/cluster_clock.h"
#include "server/calls/call_options.h"
#include "server/calls/kept_command.h"
#include "server/calls/origin.h"
#include "server/peers/cluster_options.h"
#include "server/table/command.h"

namespace cartwheel::server {

class Forwarder {
 public:
  struct Call {
    Origin origin;
    cluster::NodeId to = cluster::kNoNode;
    const Command* command = nullptr;
    CallOptions options;
    KeptCommand args;
    size_t key_index = 0;  // of the first key; 0: the command has none
    bool has_one_key = false;

    cluster::KeyRef ref() const {
      return {options.database, key_index == 0 ? "" : args.at(key_index)};
    }
  };
  // A call that its coordinator is not going to answer. If the call has `options.stamp` (a plain
  // SET), its version is still awaited (awaited_versions.h), until the caller forgets it there.
  struct Lost {
    Call call;
    std::optional<Reply> reply;  // nullopt: it is a read, and another node can serve it
  };

  // All outlive it.
  Forwarder(cluster::Node& node, cluster::Replica& store, const cluster::ClusterClock& clock,
            const ClusterOptions& cluster);

  void Forward(cluster::NodeId to, const Origin& origin, const Command& command, Args args,
               const CallOptions& options, int64_t now_us);
  // Sends a read whose reply the caller waits for. Returns its sequence number, or nullopt if it
  // cannot be sent.
  std::optional<uint64_t> SendUntracked(cluster::NodeId to, const Command& command, Args args,
                                        const CallOptions& options, int64_t now_us);
  // Returns where the reply goes, or nullopt if no command awaits it or the command is sent
  // again. The client's session learns what the command has seen and written.
  std::optional<Origin> OnReply(cluster::NodeId from, const cluster::ForwardReply& message,
                                const ReplySummary& summary, int64_t now_us);
  // Sends the commands that were held back so that the copies of this turn's writes leave first.
  void Committed(int64_t now_us);
  void Forget(const cluster::SessionContext& session);

  // The peer may live and still read what it was sent, so its writes wait for their window to end.
  void PeerDown(cluster::NodeId peer, int64_t now_us);
  // The process of a peer that is down has ended.
  void PeerGone(cluster::NodeId peer, int64_t now_us);
  // Extends the waits for replies by `by_us`, for which this node was too busy to read its links.
  void Postpone(int64_t by_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  std::vector<Lost> TakeLost() { return std::exchange(lost_, {}); }

  size_t size() const { return sent_.size(); }
  bool Awaits(cluster::NodeId coordinator) const;

 private:
  struct Window {
    int64_t their_start_us = 0;  // on the coordinator's clock
    int64_t length_us = 0;       // 0: that clock is unknown, and the coordinator is told no limit
    int64_t safe_us = 0;         // from then on the coordinator does nothing for the command
  };
  struct Tracked {
    Call call;
    uint64_t number = 0;  // in the order in which the clients have sent the commands
    uint64_t line = 0;    // 0: the command only reads
    int64_t began_us = 0;
    int64_t patient_until_us = 0;  // the wait ends then, unless the coordinator reports work
    int64_t needs_us = 0;          // the length of its next window
    int64_t sent_us = 0;           // 0: it has only waited in its line so far
    Window window{};
    bool is_cut_off = false;  // the link has broken since it was sent
  };
  using LineKey = std::pair<const cluster::OwnWrites*, cluster::NodeId>;
  struct Line {
    std::optional<LineKey> key;  // nullopt: the client is gone
    Window window{};
    int64_t closes_us = 0;  // the end of the window, on this node's clock
    size_t under_way = 0;   // never 0 for long: then the waiting writes leave, or the line ends
    std::vector<Tracked> waiting{};
  };
  // The last Ping to an owner of a key whose reply is overdue.
  struct Probe {
    int64_t asked_us = 0;
    int64_t answer_by_us = 0;
  };

  Call MakeCall(cluster::NodeId to, const Origin& origin, const Command& command, Args args,
                const CallOptions& options);
  Window OpenWindow(cluster::NodeId to, int64_t length_us, int64_t now_us) const;
  void JoinLine(Tracked write, int64_t now_us);
  void Send(Tracked tracked, const Window& window, int64_t now_us);
  bool Transmit(uint64_t sequence, const Call& call, const Window& window);
  void TellSession(const Call& call);
  void SendAgain(Tracked tracked, int64_t now_us);
  void LeaveLine(uint64_t id, int64_t now_us);
  void Lose(uint64_t sequence, int64_t now_us);
  void End(uint64_t sequence, std::optional<Reply> reply, int64_t now_us);
  void DropAnswered();
  std::vector<uint64_t> LookAtOverdue(int64_t now_us);
  void AskForSignsOfLife(const Call& call, int64_t now_us);
  void AskForSignOfLife(cluster::NodeId peer, int64_t now_us);
  bool IsSilent(cluster::NodeId peer, int64_t now_us) const;
  int64_t PatientUntil(const Tracked& tracked) const;
  std::vector<uint64_t> SentTo(cluster::NodeId peer) const;
  int64_t patience_us() const { return cluster_.deadline_us + cluster_.rpc_timeout_us; }

  cluster::Node& node_;
  cluster::Replica& store_;
  const cluster::ClusterClock& clock_;
  const ClusterOptions& cluster_;
  uint64_t next_sequence_;
  uint64_t next_number_ = 1;
  boost::unordered_flat_map<uint64_t, Tracked> sent_;  // by sequence number
  std::deque<uint64_t> in_order_;  // keys of sent_; the first is unanswered, later ones may be gone
  std::vector<uint64_t> behind_copies_;
  boost::unordered_flat_map<uint64_t, Line> lines_;  // by the number of the first write
  boost::unordered_flat_map<LineKey, uint64_t> line_of_;
  std::map<cluster::NodeId, Probe> probes_;
  int64_t next_look_us_ = 0;
  std::vector<Lost> lost_;
  std::vector<size_t> key_indexes_;  // scratch, reused
  cluster::Forward message_;         // scratch, reused
};

}  // namespace cartwheel::server
