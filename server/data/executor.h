// The one place where an operation meets data: for a client of this node, for one of another node,
// in a transaction.
//
// An operation sees the values of its keys and decides how they change. It sees those of this
// node's replica or, if it only reads, what several replicas know together. Each change is made in
// this node's replica at once, so that later reads see it. The turn's commit makes all of them
// last. In a step (a script, a transaction of one slot) changes gather in its KeyView first.
#pragma once

#include <deque>
#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/record/identity.h"
#include "cluster/record/small_collection.h"
#include "cluster/replica/local_store.h"
#include "cluster/replica/paged_collection.h"
#include "resp/reply_writer.h"
#include "server/config/config.h"
#include "server/data/key_view.h"
#include "server/data/sliced_copy.h"
#include "server/session/changed_keys.h"
#include "server/session/watch_table.h"
#include "server/stats/conflict_log.h"
#include "server/stats/statistics.h"
#include "server/table/command.h"

namespace cartwheel::cluster {
class SharedEviction;
}

namespace cartwheel::server {

EncodingLimits EncodingsOf(const Config& config);

class Executor {
 public:
  // All outlive it.
  Executor(cluster::LocalStore& store, WatchTable& watches, ChangedKeys& changed_keys,
           Statistics& statistics, ConflictLog& conflicts, const Config& config,
           const cluster::Identities& identities, uint64_t seed)
      : store_(store),
        watches_(watches),
        changed_keys_(changed_keys),
        statistics_(statistics),
        conflicts_(conflicts),
        config_(config),
        identities_(identities),
        random_state_(seed) {}

  // Other nodes help to choose which keys are evicted, and hear through `eviction` which are used.
  void TellUses(cluster::SharedEviction& eviction) { eviction_ = &eviction; }

  // Parses the arguments of a command on keys, whose number fits. The error is the text of the
  // error reply.
  std::expected<void, std::string> Parse(const Command& command, Args args,
                                         cluster::Database database, OperationRequest& request);

  // Decides on the values of this node's replica and writes the reply. Returns false if that is an
  // error, since a record cannot be read: then there is nothing to change.
  bool Decide(const OperationRequest& request, cluster::Time now, resp::ReplyWriter& reply);
  // Whether the last operation has to see more keys than it names. They are added to the request,
  // and what it replied since `reply_began` is taken back: it has to be decided again.
  bool WantsMoreKeys(OperationRequest& request, size_t reply_began, resp::ReplyWriter& reply);
  // The same in a step, whose view gets the changes. Not for operations that know siblings.
  void DecideIn(KeyView& view, OperationRequest& request, cluster::Time now,
                resp::ReplyWriter& reply);
  // The same of an operation that only reads, on what replicas know together of each key. Of a root
  // that shows pages, this node's replica has been brought up to date instead.
  void Answer(const OperationRequest& request, std::span<const cluster::Container* const> known,
              cluster::Time now, resp::ReplyWriter& reply);

  // Whether the last operation found nothing that it could take, and its client waits for it. There
  // is no reply then.
  bool waits() const { return waits_; }
  // Clients can be made to wait by the next operation: by none in a step.
  void LetWait(bool may_wait) { may_wait_ = may_wait; }

  // Unless all peers take drafts, a large collection is copied in one write.
  void SetPeersTakeDrafts(bool take) { peers_take_drafts_ = take; }
  // Returns what the last operation has left to do instead of changes, or nullptr. Its reply waits
  // for that.
  std::unique_ptr<SlicedCopy> TakeSlicedCopy() { return std::move(sliced_copy_); }
  // What the operation decided: one change a key, kNone if the key stays as it is; none at all of
  // one that only reads. Valid until the next decision.
  std::span<const cluster::Change> changes() const { return changes_; }
  // Makes the change of one key in this node's replica. It replaces what its writer has `seen`, or
  // everything that is here if that is nullptr. DYN.SET, which tells what its write made of the
  // key, gets its reply only here.
  void Write(const OperationRequest& request, size_t key, const cluster::Seen* seen,
             cluster::Time now, resp::ReplyWriter& reply);

  // Makes one change of a key in this node's replica. Returns the writes, of which there are none
  // if nothing was to be done.
  const cluster::DotList& Make(const cluster::KeyRef& ref, const cluster::Change& change,
                               const cluster::Seen* seen, cluster::Time now);

  // Decides and makes all changes: this node is the whole quorum.
  void Run(OperationRequest& request, cluster::Time now, resp::ReplyWriter& reply);
  // The same of all changes of a step.
  void MakeAll(const KeyView& view, cluster::Time now);

  // Changes were made since the last commit: replies from here on depend on the next one.
  bool uncommitted() const { return uncommitted_; }
  void NoteChange() { uncommitted_ = true; }
  void OnCommit() { uncommitted_ = false; }

 private:
  bool ReadValues(KeyView* view, const OperationRequest& request, Access access, cluster::Time now,
                  resp::ReplyWriter& reply);
  bool MakeReady(const KeyView* view, const OperationRequest& request, resp::ReplyWriter& reply);
  bool DecideOnContainer(const OperationRequest& request, Access access, cluster::Time now,
                         resp::ReplyWriter& reply);
  void Forget(size_t collections);
  void AddCollection(const cluster::Container& container, cluster::Type absent_is,
                     uint64_t next_number);
  bool AddPaged(KeyView* view, const cluster::KeyRef& ref, cluster::Time now);
  bool CopiesInSlices(const OperationRequest& request) const;
  void EndOnCollections(std::span<const cluster::KeyRef> keys, Access access, size_t reply_began,
                        cluster::Time now, resp::ReplyWriter& reply);
  void TakeCollectionChanges();
  void Make(const cluster::KeyRef& ref, const cluster::Change& change, const cluster::Seen* seen,
            bool knows_siblings, bool is_read, cluster::Time now);
  void Apply(const OperationRequest& request, Access access, const cluster::Container* container,
             cluster::Time now, resp::ReplyWriter& reply, const InPages* pages = nullptr);
  void NoteRead(const Operation& operation, const cluster::KeyRef& ref, bool found,
                std::span<const cluster::SiblingHead> siblings, cluster::Time now);
  void NoteConflicts(ConflictKind kind, const cluster::KeyRef& ref,
                     std::span<const cluster::SiblingHead> siblings, cluster::Time now);
  void NoteUse(const cluster::KeyRef& ref, cluster::Time now);

  cluster::LocalStore& store_;
  WatchTable& watches_;
  ChangedKeys& changed_keys_;
  Statistics& statistics_;
  ConflictLog& conflicts_;
  const Config& config_;
  const cluster::Identities& identities_;
  cluster::SharedEviction* eviction_ = nullptr;
  bool uncommitted_ = false;
  std::vector<size_t> key_indexes_;                    // scratch, reused
  std::vector<std::optional<cluster::Value>> values_;  // scratch, reused
  std::vector<std::string> texts_;                     // scratch, reused: of counters in values_
  std::vector<cluster::SiblingHead> heads_;            // scratch, reused
  std::vector<cluster::Change> changes_;               // scratch, reused
  // Of an operation on collections, one for each key; scratch, reused.
  std::deque<cluster::Container> containers_;  // of several keys
  std::vector<cluster::SmallCollection> small_;
  std::vector<std::unique_ptr<cluster::PagedCollection>> paged_;  // outside of steps
  std::vector<cluster::ChangingCollection*> collections_;
  std::vector<cluster::Collection*> seen_collections_;
  std::unique_ptr<SlicedCopy> sliced_copy_;
  uint64_t random_state_;
  std::vector<std::string> more_keys_;  // of the last operation
  bool is_read_ = false;  // the store's last read was of the single key that is to be written
  bool may_wait_ = false;
  bool peers_take_drafts_ = true;
  bool waits_ = false;
};

}  // namespace cartwheel::server
