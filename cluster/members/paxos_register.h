// One value that all members agree on, and that changes one step at a time: the register of the
// cluster's topology.
//
// Each value of the register is a *record*. A record names the voters that choose the next record,
// by one instance of Paxos (Lamport, "Paxos Made Simple", 2001). The voters are fixed by a record
// that is itself chosen, so there is one record for every epoch, however the voters change. A
// change of the voters thus needs no joint configuration. A proposer that finds another node's
// proposal accepted by some voter completes that proposal, and its own ends with kOvertaken.
//
// Commands on data never wait for the register. In each turn the caller passes in the inputs,
// commits state() if that has changed, and only then sends the outputs. So a promise is on disk
// before any other node hears of it.
//
// Time is monotonic microseconds and never goes back from call to call.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/node_id.h"

namespace cartwheel::cluster {

// One value of the register; `epoch` numbers the values. This is not the record of a key.
struct Record {
  uint64_t epoch = 0;
  std::vector<NodeId> voters;  // the nodes that choose the next record; not empty, ascending
  std::string bytes;           // the value that is agreed on; the register does not read it

  bool operator==(const Record&) const = default;
};

// Orders the proposals for an epoch. No two ballots are equal. A proposer may use a round again
// after a restart, but the random nonce then differs, so the proposer need not store its rounds.
struct Ballot {
  uint64_t round = 0;  // 0 means that this is no ballot
  NodeId node = kNoNode;
  uint64_t nonce = 0;

  auto operator<=>(const Ballot&) const = default;
};

// Asks a voter to promise the ballot. `epoch` is that of the record that is to be chosen.
struct Prepare {
  uint64_t epoch = 0;
  Ballot ballot;
  bool operator==(const Prepare&) const = default;
};
struct Promise {
  uint64_t epoch = 0;
  Ballot ballot;
  Ballot accepted;  // the last ballot that the voter has accepted; empty if there is none
  Record record;    // the record that the voter has accepted with that ballot
  bool operator==(const Promise&) const = default;
};
struct Accept {
  Ballot ballot;
  Record record;
  bool operator==(const Accept&) const = default;
};
struct Accepted {
  uint64_t epoch = 0;
  Ballot ballot;
  bool operator==(const Accepted&) const = default;
};
// A voter refuses a Prepare or an Accept, because it has promised the higher ballot `promised`.
struct Rejected {
  uint64_t epoch = 0;
  Ballot ballot;  // the ballot that the voter refuses
  Ballot promised;
  bool operator==(const Rejected&) const = default;
};
// Announces a chosen record to a node that may not know it.
struct Chosen {
  Record record;
  bool operator==(const Chosen&) const = default;
};
// Asks for the receiver's chosen record, if that is later than `epoch`.
struct Pull {
  uint64_t epoch = 0;
  bool operator==(const Pull&) const = default;
};
using RegisterMessage = std::variant<Prepare, Promise, Accept, Accepted, Rejected, Chosen, Pull>;

class PaxosRegister {
 public:
  struct Options {
    // The time for one attempt. After it the proposer begins again with a higher ballot.
    int64_t attempt_us = 500'000;
    // After a failed attempt a proposer pauses for a random time. The longest pause is this value
    // times the number of attempts so far.
    int64_t backoff_us = 50'000;
    // A proposal that is still open after this time ends with Outcome::kUnknown.
    int64_t deadline_us = 10'000'000;
  };
  // The part of the register that has to survive a restart.
  struct State {
    Record chosen;
    // What this node has promised and accepted as a voter on the next record.
    Ballot promised;
    Ballot accepted;
    Record record;  // the record that this node has accepted with the ballot `accepted`

    bool operator==(const State&) const = default;
  };
  struct Send {
    NodeId to;
    RegisterMessage message;
  };
  // How a proposal has ended. Each proposal gets one outcome.
  enum class Outcome : uint8_t {
    kChosen,
    kOvertaken,  // another record was chosen first: see chosen()
    kUnknown,    // no majority of the voters agreed in time; the proposal may still be chosen
  };
  using Output = std::variant<Send, Outcome>;

  // `seed` is a random number, which must be new for every start of the node.
  PaxosRegister(NodeId self, State state, const Options& options, uint64_t seed);

  const Record& chosen() const { return state_.chosen; }
  const State& state() const { return state_; }
  // Returns whether state() has changed since the last call. If so, the state has to be on disk
  // before the outputs are sent.
  bool TakeChanged() { return std::exchange(changed_, false); }

  // Proposes `next`, whose epoch must be the one after that of chosen(). Returns false, and does
  // nothing, while another proposal of this node is under way.
  bool Propose(Record next, int64_t now_us);
  bool is_proposing() const { return proposal_.has_value(); }
  // Each attempt gets the time of two round trips on top of Options::attempt_us.
  void SetRoundTrip(int64_t round_trip_us) { round_trip_us_ = round_trip_us; }

  void On(NodeId from, const RegisterMessage& message, int64_t now_us);
  // `node` has the record of `epoch`. Asks `node` for that record if it is later than chosen().
  void HeardOf(NodeId node, uint64_t epoch);
  void OnTime(int64_t now_us);
  // Returns the time at which OnTime next has work, or INT64_MAX if no proposal is under way.
  int64_t NextDeadline() const;
  // Returns the messages to send and the outcomes that have arisen since the last call, in order.
  std::vector<Output> TakeOutputs();

 private:
  struct Proposal {
    Record own;
    Ballot ballot;
    bool accepting = false;  // true in the phase of Accept, false in the phase of Prepare
    Record record;  // the record to send in Accept: `own`, or one that a voter has accepted
    Ballot highest_accepted;
    std::set<NodeId> granted;  // the voters that have agreed in the present phase
    int64_t begins_us = 0;     // when the next attempt begins, or 0 while one is under way
    int64_t attempt_until_us = 0;
    int64_t deadline_us = 0;
    int attempts = 0;
  };

  uint64_t Random();
  uint64_t NextEpoch() const { return state_.chosen.epoch + 1; }
  bool IsVoter(NodeId node) const;
  size_t Majority() const { return state_.chosen.voters.size() / 2 + 1; }
  // Sends the message, or handles it at once if `voter` is this node.
  void Tell(NodeId voter, const RegisterMessage& message, int64_t now_us);
  void Emit(NodeId to, RegisterMessage message);
  // Returns whether `epoch` is the next one to be chosen. If not, sends the chosen record to a
  // sender that is behind, or asks a sender that is ahead for its record.
  bool IsCurrent(NodeId from, uint64_t epoch);
  void BeginAttempt(int64_t now_us);
  void StepBack(int64_t now_us);
  void Learn(const Record& record);
  void End(Outcome outcome);

  void On(NodeId from, const Prepare& prepare, int64_t now_us);
  void On(NodeId from, const Promise& promise, int64_t now_us);
  void On(NodeId from, const Accept& accept, int64_t now_us);
  void On(NodeId from, const Accepted& accepted, int64_t now_us);
  void On(NodeId from, const Rejected& rejected, int64_t now_us);
  void On(NodeId from, const Chosen& chosen, int64_t now_us);
  void On(NodeId from, const Pull& pull, int64_t now_us);

  const NodeId self_;
  State state_;
  const Options options_;
  int64_t round_trip_us_ = 0;
  uint64_t random_state_;
  bool changed_ = false;
  uint64_t highest_round_ = 0;  // the highest round seen for the next epoch
  std::optional<Proposal> proposal_;
  std::vector<Output> outputs_;
};

}  // namespace cartwheel::cluster
