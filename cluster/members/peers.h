// The other members as this node sees them: who can be reached, how fast they answer, which
// incarnations their replicas have, and what is to be sent to them.
//
// A peer is healthy while the link to it stands and it answers pings. A link that stands says
// little by itself: a process that is stopped, or a network that drops packets, keeps it for
// minutes. What others say of it (gossip.h) never outweighs what it says itself: it is only asked
// at once, and has less time to answer. Otherwise one that was cut off, and has taken all others
// for dead, would make them take each other for it when it comes back.
#pragma once

#include <algorithm>
#include <array>
#include <boost/container/flat_set.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/slot.h"
#include "cluster/members/open_questions.h"
#include "cluster/record/dot.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"
#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster {

class Peers {
 public:
  struct Options {
    int64_t ping_every_us = 500'000;
    // Of all peers together; of more peers each is pinged less often.
    int64_t max_pings_a_second = 32;
    // Without an answer for so many intervals, requests go to others first.
    int64_t silent_intervals = 3;
    int64_t accused_answers_within_us = 500'000;
    // Of output that the link has not taken. Past it new requests go to others.
    size_t max_backlog_bytes = 64UL << 20;
  };

  Peers(NodeId self, std::span<const Member> members, const Options& options);

  // Who the members are from now on. Of those that are none any more nothing is kept.
  void SetMembers(std::span<const Member> members);

  // No link is there until LinkUp. Both false: the node is no other member.
  bool LinkUp(NodeId node, int64_t now_us);
  bool LinkDown(NodeId node);
  bool IsLinked(NodeId node) const;
  // Linked, and not silent. `changes` grows whenever that changes for any peer.
  bool Answers(NodeId node) const;
  uint64_t changes() const { return changes_; }
  // It answers, and has room.
  bool IsHealthy(NodeId node) const;
  // Healthy, and its disk is not full.
  bool IsWell(NodeId node) const;
  std::vector<NodeId> Linked() const;
  std::vector<NodeId> Healthy() const;
  // What the peer is as a coordinator; it is a replica in each phase. kServes after LinkUp, and of
  // this node itself.
  enum class Phase : uint8_t { kStarts, kServes, kStops };
  Phase PhaseOf(NodeId node) const;
  void SetPhase(NodeId node, Phase phase);
  // The phase that this node has told its peers.
  Phase own_phase() const { return own_phase_; }
  void SetOwnPhase(Phase phase) { own_phase_ = phase; }
  // As the node's last Hello has said.
  void SetOfRelease03(NodeId node, bool is_of_it);
  bool IsOfRelease03(NodeId node) const {
    return has_release_03() && of_release_03_.contains(node);
  }
  bool has_release_03() const { return !of_release_03_.empty(); }
  // It has said that its disk takes nothing: what is written goes to others first. These two are
  // for this node too.
  bool IsFull(NodeId node) const;
  void SetFull(NodeId node, bool full);
  // Others say that it does not answer: it has to, soon, or is silent.
  void Accuse(NodeId node, int64_t now_us);
  // Who has fallen silent since the last call.
  std::vector<NodeId> TakeSilenced() { return std::exchange(silenced_, {}); }
  // Linked, and what waits for it is not too much already.
  bool HasRoom(NodeId node) const;
  bool IsMember(NodeId node) const { return peers_.contains(node); }

  // Sends pings that are due and looks at who did not answer.
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const { return std::min(next_ping_us_, next_accused_us_); }
  // A message of the peer, whatever it is, shows that it is alive.
  void Heard(NodeId node, int64_t now_us);
  // When that was last.
  int64_t HeardAt(NodeId node) const;
  // The peer is alive, and has been unable to answer for `worked_us`. Returns the part of that time
  // which no earlier call has covered.
  int64_t NoteWork(NodeId node, int64_t worked_us, int64_t now_us);
  // Returns the time of the last NoteWork, or nullopt if there was none since the link came up.
  std::optional<int64_t> WorkedAt(NodeId node) const;
  // Returns the time from which a timeout counts for a question to the peer: `asked_us`, or the end
  // of the peer's long work since then, and then the round trip.
  int64_t OwesAnswerSince(NodeId node, int64_t asked_us) const;
  // This node could not listen for so long, so that time is no silence of its peers.
  void Postpone(int64_t by_us);
  // It has let a request go unanswered and said nothing else meanwhile: it is silent until it is
  // heard again.
  void Missed(NodeId node);
  // The same if it has said nothing since a question, and has had `timeout_us` for the answer.
  void MissedIfUnheard(NodeId node, int64_t asked_us, int64_t timeout_us, int64_t now_us);
  // It is asked to say something now, once a turn; so its silence will mean something.
  void Nudge(NodeId node, int64_t now_us);
  // Writes do not wait for a peer that is passed over. That ends when it answers a copy or a ping
  // in time. PassOver returns false if it was so already.
  bool PassOver(NodeId node) { return passed_over_.insert(node).second; }
  bool IsPassedOver(NodeId node) const { return passed_over_.contains(node); }
  void WaitForAgain(NodeId node) { passed_over_.erase(node); }
  // How long it took to answer a request.
  void NoteAnswer(NodeId node, int64_t took_us);
  // Whether the peer is in another region.
  bool IsFar(NodeId node) const;
  void NoteRoundTrip(NodeId node, int64_t took_us);
  // Returns what timeouts allow for the way to another region and back. It is 0 for a peer of this
  // region, where the options say how long to wait.
  int64_t RoundTripTo(NodeId node) const;
  int64_t LongestRoundTrip() const;
  // The same without the time in queues: the least since the link came up.
  int64_t ShortestRoundTripTo(NodeId node) const;
  // Smoothed; 0: no answer yet.
  int64_t TypicalAnswer(NodeId node) const;

  // The incarnation of the peer's replica, as it last told; none: it has not.
  ActorId ActorAt(NodeId node, Partition partition) const;

  void LearnActor(NodeId node, Partition partition, ActorId actor);

  // Appends the message to what the peer is sent after the turn. False: there is no link, or the
  // message is too long for a frame.
  template <typename M>
  bool Send(NodeId node, const M& message) {
    Peer* const peer = Find(node);
    if (peer == nullptr || !peer->linked) return false;
    if (peer->output.empty()) peer->output.reserve(peer->last_output);
    const size_t begin = peer->output.size();
    if (!AppendFrame(message, peer->output)) return false;
    if (const size_t bytes = peer->output.size() - begin; bytes >= kLargeFrameBytes)
      peer->large_backlog = std::min(peer->large_backlog + bytes, kMostLargeBacklog);
    Touch(node, *peer);
    return true;
  }
  // The same for what stands whatever becomes of the turn's commit.
  template <typename M>
  bool SendAnyway(NodeId node, const M& message) {
    Peer* const peer = Find(node);
    const size_t begin = peer == nullptr ? 0 : peer->output.size();
    if (!Send(node, message)) return false;
    peer->standing.emplace_back(begin, peer->output.size());
    return true;
  }
  // While there is one, what is sent to a peer gathers, and the peer takes it in as a whole
  // (Together). One within another does nothing. What is too long for a frame stays as it is.
  class Whole {
   public:
    explicit Whole(Peers& peers) : peers_(peers), begins_(peers.BeginWhole()) {}
    ~Whole() {
      if (begins_) peers_.EndWhole();
    }
    Whole(const Whole&) = delete;
    Whole& operator=(const Whole&) = delete;

   private:
    Peers& peers_;
    const bool begins_;
  };
  // What is sent in this turn from here on may have to be taken back.
  void Mark();
  // Takes it back: what it was based on has not been kept.
  void Unsend();

  // To everybody who is linked and has room; the others miss it.
  template <typename M>
  void SendToAll(const M& message) {
    for (const auto& [node, peer] : peers_) {
      if (HasRoom(node)) Send(node, message);
    }
  }

  // Those with output, each once.
  std::span<const NodeId> touched() const { return touched_; }
  std::string TakeOutput(NodeId node);
  // The last message to the peer is one that it answers at once, such as a copy.
  void NoteQuestion(NodeId node);
  // Whether the output should wait for the peer's next message (open_questions.h).
  bool MayHoldOutput(NodeId node) const;
  // The output stays for a later turn, whose commit does not bear on it.
  void HoldOutput(NodeId node);
  void SetBacklog(NodeId node, size_t bytes);
  size_t Backlog(NodeId node) const;
  // The bytes of large frames that wait for the peer. Limits on its backlog leave them out, since
  // one large value is no sign that the peer is behind.
  size_t LargeBacklog(NodeId node) const;

 private:
  static constexpr size_t kLargeFrameBytes = 4UL << 20;
  static constexpr size_t kMostLargeBacklog = 2 * kMaxFrameBytes;

  struct Peer {
    bool linked = false;
    bool touched = false;
    bool silent = false;
    int64_t accused_us = 0;  // and not heard since; 0: it is not
    int64_t heard_us = 0;
    int64_t unheard_us = 0;  // since then, while this node could not listen
    std::optional<int64_t> worked_at_us;
    int64_t nudged_us = 0;
    int64_t answer_us = 0;
    bool is_far = false;
    int64_t round_trip_us = 0;
    int64_t shortest_trip_us = 0;
    size_t backlog = 0;
    size_t large_backlog = 0;  // in `backlog` and `output`
    bool full = false;
    Phase phase = Phase::kServes;
    size_t whole_from = 0;  // in `output`, while there is a Whole
    size_t mark = 0;
    size_t last_output = 0;                           // its bytes
    std::vector<std::pair<size_t, size_t>> standing;  // since the mark: from and to in `output`
    std::string output;
    OpenQuestions questions;
    std::array<ActorId, kPartitions> actors{};
  };

  Peer* Find(NodeId node);
  const Peer* Find(NodeId node) const;
  bool HasRoom(const Peer& peer) const;
  void Touch(NodeId node, Peer& peer);
  void Silence(NodeId node, Peer& peer);
  void JudgeAccused(int64_t now_us);
  bool BeginWhole();
  void EndWhole();
  static void PutTogether(Peer& peer);

  NodeId self_;
  Options options_;
  bool in_whole_ = false;
  bool is_full_ = false;
  Phase own_phase_ = Phase::kServes;
  uint64_t changes_ = 0;
  boost::container::flat_set<NodeId> of_release_03_;
  std::map<NodeId, Peer> peers_;
  std::vector<NodeId> touched_;
  std::vector<NodeId> silenced_;
  int64_t next_ping_us_ = 0;
  int64_t next_accused_us_ = INT64_MAX;  // when the first that is accused has to have answered
  boost::container::flat_set<NodeId> passed_over_;
};

}  // namespace cartwheel::cluster
