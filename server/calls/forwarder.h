// Sends commands to their coordinators at other nodes, and keeps each until it has its reply.
//
// A write may run only within a short window of time (cluster::Forward). So when its coordinator
// falls silent, the client is told UNCERTAIN as soon as the window has closed. If a busy
// coordinator reads a write after the window, it does nothing, and the write is sent again with a
// longer window. A write in slices gets one window after the other (window_waits.h).
//
// A command with long arguments waits until these have gone ahead (long_arguments.h), and so do the
// commands that follow it in its line. Its window opens only then.
//
// All times are in microseconds of a monotonic clock.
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
#include "server/calls/long_arguments.h"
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
    size_t key_index = 0;  // the index of the first key in `args`, or 0 if there is no key
    bool has_one_key = false;
    // Of a call that is relayed for another gateway: what its client has seen, or nullptr.
    const cluster::SeenOfKeys* seen = nullptr;

    cluster::KeyRef ref() const {
      return {options.database, key_index == 0 ? "" : args.at(key_index)};
    }
  };
  // A call that its coordinator has refused, or is not going to answer. If the call is a plain SET
  // with `options.stamp`, it is still listed in ForwardedSetWatch (forwarded_set_watch.h). The
  // caller of TakeLost has to remove it from there.
  struct Lost {
    Call call;
    Reply reply;  // the error for the client, unless the call goes again
  };

  // All references must outlive this object.
  Forwarder(cluster::Node& node, cluster::Replica& store, const cluster::ClusterClock& clock,
            const ClusterOptions& cluster);

  // The command does not run after `options.until_us`. `seen` must live until its reply.
  void Forward(cluster::NodeId to, const Origin& origin, const Command& command, Args args,
               const CallOptions& options, int64_t now_us,
               const cluster::SeenOfKeys* seen = nullptr);
  // Sends a read that this class does not keep track of: the caller has to wait for the reply
  // itself. Returns the read's sequence number, or nullopt if the read cannot be sent.
  std::optional<uint64_t> SendUntracked(cluster::NodeId to, const Command& command, Args args,
                                        const CallOptions& options, int64_t now_us);
  // Takes a coordinator's reply. Returns where the reply goes, or nullopt if no command awaits it
  // or the command is sent again. Notes in the client's session what the command has seen and
  // written.
  std::optional<Origin> OnReply(cluster::NodeId from, const cluster::ForwardReply& message,
                                const ReplySummary& summary, int64_t now_us);
  // Gives a command that is still awaited a new window. If this node only relays the command, it
  // has no window to give. It then returns the command's origin, whose sender has to be asked.
  std::optional<ForRelay> On(cluster::NodeId from, const cluster::AskWindow& asked, int64_t now_us);
  // Passes on the new window that the sender of a relayed command has given.
  void PassWindowOn(const ForRelay& relay, int64_t until_us, int64_t now_us);
  // Call after the turn's commit. Sends the commands that were held back so that the copies of this
  // turn's writes are sent before them.
  void Committed();
  void Forget(const cluster::SessionContext& session);

  // Call when the link to `peer` has broken. The reads sent to it are lost at once. The writes
  // count as lost only when their window has ended, since the peer, or the holder to which it has
  // relayed them, may still run them.
  void PeerDown(cluster::NodeId peer);
  // Extends the waits for replies by `by_us`. Call it when this node was too busy to read its links
  // for that long.
  void Postpone(int64_t by_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;
  std::vector<Lost> TakeLost() { return std::exchange(lost_, {}); }

  size_t size() const { return sent_.size(); }
  bool Awaits(cluster::NodeId coordinator) const;
  // Calls are numbered in the order of Forward.
  uint64_t next_number() const { return next_number_; }
  bool HasCallBefore(uint64_t number) const;

 private:
  struct Window {
    int64_t their_start_us = 0;  // the start of the window, on the coordinator's clock
    // The length is 0 if this node does not know the coordinator's clock. The coordinator is then
    // told no time limit.
    int64_t length_us = 0;
    // From this time on, by this node's clock, the coordinator no longer runs the command.
    int64_t safe_us = 0;
  };
  struct Tracked {
    Call call;
    uint64_t number = 0;   // numbers the commands in the order in which they were given to Forward
    int64_t began_us = 0;  // or when it has last got a new window
    int64_t patient_until_us = 0;  // when the wait for the reply ends; PatientUntil may extend it
    int64_t needs_us = 0;  // the length of window that the command needs when it is sent next
    int64_t sent_us = 0;   // when the command was last sent, or 0 if it has not been sent yet
    Window window{};
    uint64_t parts = 0;       // as in cluster::Forward
    bool is_cut_off = false;  // the link has broken since the command was sent
  };
  // A command in `sent_` that waits for its own long arguments, or behind those of another one.
  struct Unsent {
    uint64_t sequence;  // also the number of its parts
    size_t sent_bytes = 0;
    int64_t progress_us;
  };
  // The last Ping that was sent to a node to find out whether it is alive. When the reply to a
  // command is overdue, its coordinator gets such a Ping.
  struct Probe {
    int64_t asked_us = 0;
    int64_t answer_by_us = 0;
  };

  Call MakeCall(cluster::NodeId to, const Origin& origin, const Command& command, Args args,
                const CallOptions& options);
  Window OpenWindow(cluster::NodeId to, int64_t length_us, int64_t now_us) const;
  Window WindowOfRelay(const Call& call, int64_t now_us) const;
  void Renew(uint64_t sequence, Tracked& tracked, const Window& window, int64_t now_us);
  bool HasOtherWay(const Call& call) const;
  void Begin(Tracked&& tracked, int64_t now_us);
  bool MustWait(const Call& call);
  void SendParts(int64_t now_us);
  bool SendNextPart(Unsent& unsent, int64_t now_us);
  void Send(Tracked&& tracked, int64_t now_us);
  bool Transmit(uint64_t sequence, const Call& call, const Window& window, uint64_t parts);
  void TellSession(const Call& call);
  void SendAgain(Tracked tracked, int64_t now_us);
  void Lose(uint64_t sequence);
  void End(uint64_t sequence, Reply reply);
  void DropAnswered();
  std::vector<uint64_t> LookAtOverdue(int64_t now_us);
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
  // The sequence numbers in the order of sending. The first one is always in sent_. Later ones may
  // be answered already, and so be missing from sent_.
  std::deque<uint64_t> in_order_;
  std::vector<uint64_t> behind_copies_;
  LongArguments long_arguments_{cluster_.long_argument_bytes};
  std::vector<Unsent> unsent_;
  int64_t next_part_us_ = 0;
  std::map<cluster::NodeId, Probe> probes_;
  int64_t next_look_us_ = 0;
  std::vector<Lost> lost_;
  std::vector<size_t> key_indexes_;  // scratch, reused
  cluster::Forward message_;         // scratch, reused
};

}  // namespace cartwheel::server
