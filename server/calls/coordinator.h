// Runs the calls whose keys this node coordinates. Each waits for a quorum of its keys' replicas.
//
// A read asks R replicas of each key, and the Executor answers it from what they know together. A
// blind write changes this node's replica at once and waits for W copies. An update reads first and
// takes what it learnt into this node's replica; there the Executor reads, decides and writes in
// one go. So updates of a key that go through the same node never overwrite each other. An update
// of one key skips the read while this node has the lease of the key's partition.
//
// An atomic block (block.h) is an update of all its keys at once. Once what others know of them is
// here, it is given out by NextBlock, and the server that runs it says what it changes. All of that
// is one commit here, and one message to each other node.
//
// A decision (table/traits.h) is an update under a term: it reads a majority of the owners,
// unless this replica is known to be current, and a majority stores what it wrote or what its reply
// rests on.
//
// A large collection is read from this node's replica too, once that is up to date. A call is
// parked while there is work on one of its keys (page_work.h).
//
// A call that has run keeps nothing here but its entry in PendingWrites. So while all is well the
// same Call serves one command after the other.
#pragma once

#include <boost/container/flat_map.hpp>
#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cluster/coordinator/node.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/session_context.h"
#include "resp/reply_writer.h"
#include "server/calls/kept_command.h"
#include "server/calls/key_lines.h"
#include "server/calls/pending_writes.h"
#include "server/client/key_map.h"
#include "server/config/config.h"
#include "server/execute/block.h"
#include "server/execute/executor.h"
#include "server/table/command.h"

namespace cartwheel::server {

class Coordinator {
 public:
  // How far a call has got when Begin returns.
  enum class Begun : uint8_t {
    kUpdatesLater,  // it is going to change keys, so its client's later commands have to wait
    kHasWritten,
    kOther,
  };

  // Whether a forwarded command runs after the earlier such commands on its keys, if
  // CallOptions::follows says so.
  static bool StandsInLine(const Command& command, Ordering ordering, size_t keys);

  // All outlive it.
  Coordinator(cluster::Node& node, cluster::Replica& store, Executor& executor,
              const Config& config, CallResults& results);
  ~Coordinator();

  // Begins the operation of a command whose arity fits. An ill-formed one is finished at once.
  // `seen` stands for options.session if the client is at another node.
  Begun Begin(const Origin& origin, const Command& command, Args args, const CallOptions& options,
              const cluster::Seen* seen, cluster::Time now);
  // Answers the read of one key, or of independent keys as in MGET, as a node without peers does.
  // Returns false if it has to be begun instead. The options have a session.
  bool ReadLocally(const Command& command, Args args, const CallOptions& options, cluster::Time now,
                   resp::ReplyWriter& reply);
  // The session is gone. Its calls go on, for no client.
  void Forget(const cluster::SessionContext& session);

  void On(const cluster::ReadDone& done, cluster::Time now);
  void On(const cluster::WriteDone& done, cluster::Time now);

  // One that can run now. Its views are valid until it is ended or asks for keys.
  struct Block {
    CallId id = 0;
    const Command* command = nullptr;
    Args args;
    cluster::Database database = 0;
    resp::Protocol protocol = resp::Protocol::kResp2;
    std::span<const cluster::KeyRef> keys;
    std::optional<std::string> user;
    cluster::NodeId gateway = cluster::kNoNode;  // the node of its client
  };
  std::optional<Block> NextBlock(cluster::Time now);
  // Returns whether the block that runs may use a key that it has not declared, as this replica has
  // it. If not, the block has to run again after AddKeys.
  bool MayUse(CallId id, const cluster::KeyRef& ref, cluster::Time now);
  // The block has run, and MayUse has allowed the `undeclared` keys. Its changes are made, and its
  // reply is given when W nodes have them.
  void EndBlock(CallId id, Reply reply, const KeyView& view, std::span<const StoredKey> undeclared,
                cluster::Time now);
  // Nothing of it happens.
  void FailBlock(CallId id, std::string_view error);
  // It runs again, once these keys are here too.
  void AddKeys(CallId id, std::span<const StoredKey> keys, cluster::Time now);

  // Work on pages has ended, so parked calls may go on. Resume returns whether it looked at any.
  void OnPagesReady() { resumes_ = true; }
  bool Resume(cluster::Time now);
  // When Resume has a call whose wait is over.
  int64_t NextDeadline() const;

  void OnCommit(bool committed);
  // Lets the decisions go on that have waited for a term. Returns whether there were any.
  bool TakeAdmitted(cluster::Time now);

  struct Counts {
    uint64_t lone_reads = 0;  // of keys, as the next
    uint64_t asked_reads = 0;
    uint64_t updates_without_read = 0;
    uint64_t decisions = 0;
    uint64_t undecided_writes = 0;  // they went on without the decider that they wanted
  };
  const Counts& counts() const { return counts_; }
  size_t calls_under_way() const { return calls_.size() + pending_.size(); }
  // Whether a call is under way that the node forwarded by that time.
  bool HasCallOf(cluster::NodeId gateway, int64_t arrived_by_us) const;
  // That would have changed something after their time.
  uint64_t late_commands() const { return late_commands_; }

  bool tells_events() const { return executor_.tells_events(); }

 private:
  struct Decision {
    int64_t until_us = 0;  // it waits for terms no longer
    // With one coordinator it has the term of each key's partition, and otherwise of the first
    // key's. Keys of other partitions are read and written without a term.
    boost::container::small_flat_map<cluster::Partition, cluster::Term, 2> terms{};
    size_t awaited_terms = 0;
    std::map<size_t, cluster::Context> agreed{};  // by key that was read: what a majority had
    bool has_read = true;
  };
  // All of a call but its buffers, which the next call takes over.
  struct Progress {
    CallId id = 0;
    const Command* command = nullptr;
    CallOptions options;
    Access access = Access::kRead;
    Ordering ordering = Ordering::kMerges;
    std::optional<Decision> decision;
    bool has_run = false;            // its operation has met the data
    bool skips_read = false;         // an update that runs under the lease
    bool has_followed_read = false;  // ParkBehindCatchUp has parked it
    // Its place in `lines_`. A call that follows another one has not been started yet.
    enum class Line : uint8_t { kNone, kStarted, kFollows };
    Line line = Line::kNone;
    uint8_t line_keys = 0;          // it stands in the lines of so many of its first keys
    int rounds = 0;                 // of a block: how often it has asked for keys
    size_t waiting = 0;             // reads of the node
    bool read_uncommitted = false;  // one of its keys, in this turn
    std::vector<cluster::OwnedContainer> merged;  // by key, of reads of several
    const cluster::Container* only = nullptr;     // of a read of one, while its event is handled
    std::optional<cluster::ReadOutcome> failed_read;
    bool found_none_without_owner = false;  // of a key: its owners may have it
    // What its connection has seen of a key is known to no node that answered.
    enum class Missed : uint8_t { kNothing, kByAllNodes, kBySomeNodes };
    Missed missed = Missed::kNothing;
    uint64_t dropped_before = 0;       // DoubtResolver::dropped when its reads began
    int64_t awaits_copy_until_us = 0;  // from another region
    bool has_asked_twice = false;      // for that reason
    bool was_read_sloppily = false;    // fewer than R owners answered
    bool needs_knowledge = false;      // its changes rest on what it reads (docs/versions.md: R14)
    bool is_too_large = false;
    std::unique_ptr<SlicedCopy> copy;
    std::unique_ptr<cluster::Seen> seen;  // by a client of another node, if it has seen anything
    CallResult result;
    mutable std::optional<cluster::Partition> first_partition;  // Call::PartitionOf asks it once
  };
  struct Call : Progress {
    KeptCommand kept;
    std::vector<std::string_view> args;  // views into `kept`
    OperationRequest request;            // borrows from `args`

    cluster::Partition PartitionOf(size_t key) const {
      if (key != 0) return cluster::PartitionOfKey(request.keys[key].key);
      if (!first_partition) first_partition = cluster::PartitionOfKey(request.keys[0].key);
      return *first_partition;
    }
  };
  // What is to be made of one of a call's keys.
  struct Planned {
    size_t key;
    std::span<const cluster::Change> changes;  // none: a decision confirms the key
    const cluster::Seen* seen = nullptr;       // of a block
    bool is_probe = false;   // no record is sent: the owners only say whether the term holds
    bool is_loaded = false;  // as in Outcome
  };
  using Plan = boost::container::small_vector<Planned, 2>;
  using RequestIds = boost::container::small_vector<cluster::RequestId, 2>;
  // One of the reads that a call waits for.
  struct Part {
    CallId call;
    size_t key;
  };

  Call& Add(const Origin& origin, const Command& command, Args args, const CallOptions& options);
  void Remove(Call& call);
  bool Parse(Call& call);
  void BeginBlock(Call& call, cluster::Time now);
  void Start(Call& call, cluster::Time now);
  bool ParkForWork(Call& call);
  bool ParkBehindOthers(Call& call);
  bool ParkBehindCatchUp(Call& call, cluster::Time now);
  static void NoteAsking(cluster::SessionContext& session, cluster::Partition partition);
  void StartInLine(Call& call, cluster::Time now);
  void LeaveLines(Call& call);
  bool CountsLocally(const Call& call);
  bool IsTrusted(const cluster::KeyRef& ref, cluster::Partition partition);
  bool MaySkipRead(const Call& call, cluster::Time now);
  void NoteDecided(Call& call);
  void WriteSlice(Call& call, cluster::Time now);
  void OnWritesDone(Call& call, bool uncommitted, cluster::Time now);
  // ---- decisions
  bool BeginDecision(Call& call, cluster::Time now);
  int64_t EndOfWaitForTerms(cluster::Time now) const;
  bool MayDecideHere(const Call& call) const;
  void AskForTerms(Call& call, cluster::Time now);
  void ReadOrRun(Call& call, cluster::Time now);
  void LeaveTerms(Call& call);
  bool JoinTerms(Call& call, std::span<const StoredKey> keys);
  bool HoldsTerms(const Decision& decision);
  bool ReachesMajorities(const Call& call) const;
  bool IsPausedBlockInTheWay(const Call& call) const;
  void GoOnUndecided(Call& call, const Failure& failure, cluster::Time now);
  bool HasMajority(Call& call, cluster::Time now);
  bool MayDecide(Call& call, cluster::Time now);
  bool MayBeHeldStill(const Call& call, cluster::Time now);
  bool MayBeHeldStill(const cluster::KeyRef& ref, cluster::Term term, cluster::Time now);
  void AddConfirmations(Call& call, Plan& plan);
  bool IsSettled(const Call& call, size_t key, cluster::Term term);
  static cluster::Term TermOf(const Call& call, size_t key);
  cluster::Decision DrawDecision(const Call& call, size_t key);
  // ---- reads
  cluster::Levels LevelsOfRead(const Call& call, size_t key, cluster::Time now);
  bool MayBeOvertaken(const Call& call) const;
  bool MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs, const CallOptions& options,
                      cluster::Time now);
  bool HasReceived(const cluster::Seen* seen, cluster::Partition partition);
  bool NeedsNoRead(const Call& call, size_t key, cluster::Time now);
  void BeginReads(Call& call, cluster::Time now);
  void BeginWrites(Call& call, cluster::Time now);
  bool MayAnswerUnchanged(const Call& call, const Outcome& outcome) const;
  bool NeedsKnowledge(const Call& call) const;
  bool AwaitsCopy(Call& call, cluster::Time now);
  bool ResumeAfterCopies(cluster::Time now);
  bool KnowsSession(Call& call, cluster::Time now);
  void Borrow(const cluster::KeyRef& ref, const cluster::Container& merged);
  bool ReadOwnValues(Call& call, cluster::Time now);
  void Answer(Call& call, cluster::Time now);
  void ReadAgain(Call& call, cluster::Time now);
  bool WriteChanges(Call& call, const Plan& plan, cluster::Decision decision, bool changes,
                    cluster::Time now);
  void AwaitWrites(Call& call, PendingWrites::Call& pending, bool changes);
  bool BeginQuorums(Call& call, const Plan& plan, cluster::Time now, RequestIds& ids);
  void Make(Call& call, const Planned& planned, cluster::WriteOptions options);
  bool IsTooLate(Call& call, cluster::Time now);
  void OnRead(Call& call, size_t key, const cluster::ReadDone& done, cluster::Time now);
  void OnReadsDone(Call& call, cluster::Time now);
  static const cluster::Container& MergedOf(const Call& call, size_t key) {
    return call.only == nullptr ? call.merged[key].get() : *call.only;
  }
  void Fail(Call& call, Reply error);
  void Fail(Call& call, std::string_view error) { Fail(call, ErrorReply(error)); }
  void Finish(Call& call, bool uncommitted);
  const cluster::Seen* SeenBy(const Call& call, size_t key) const;
  std::optional<cluster::Seen> SeenElsewhere(const Call& call, const Planned& planned);

  cluster::Node& node_;
  cluster::Replica& store_;
  Executor& executor_;
  const Config& config_;
  CallResults& results_;
  PendingWrites pending_{node_.ring()};
  boost::unordered_flat_map<CallId, std::unique_ptr<Call>> calls_;
  boost::unordered_flat_map<cluster::RequestId, Part> parts_;
  std::deque<CallId> ready_;              // blocks that can run
  std::vector<CallId> read_uncommitted_;  // calls, of the turn
  std::set<CallId> parked_;
  std::vector<CallId> awaiting_copies_;
  uint64_t copies_applied_ = 0;  // when those calls last read
  // Reads and blind writes that have not met their data yet, though their clients go on.
  std::set<CallId> in_order_;
  KeyLines lines_;
  bool resumes_ = false;
  CallId next_id_ = 1;
  CallId last_written_ = 0;  // the last call that has made its changes
  uint64_t late_commands_ = 0;
  Counts counts_;
  std::vector<std::unique_ptr<Call>> spare_calls_;
  CallId running_ = 0;                            // the block that was given out and has not ended
  cluster::Loaded loaded_;                        // scratch, reused
  cluster::Effect effect_;                        // scratch, reused
  OperationRequest local_request_;                // scratch, reused
  std::vector<const cluster::Container*> known_;  // scratch, reused
};

}  // namespace cartwheel::server
