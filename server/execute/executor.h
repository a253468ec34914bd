// The one place where an operation meets data: for a client of this node, for a client of another
// node, and in an atomic block.
//
// An operation sees the values of its keys and decides how they change. A change is made in this
// node's replica at once, so later reads see it, and the turn's commit stores it. In an atomic
// block the changes gather in its KeyView first.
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
#include "cluster/replica/paged_collection.h"
#include "cluster/replica/replica.h"
#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/config/config.h"
#include "server/execute/key_view.h"
#include "server/execute/sliced_copy.h"
#include "server/stats/conflict_log.h"
#include "server/stats/statistics.h"
#include "server/table/command.h"

namespace cartwheel::cluster {
class SharedEviction;
}

namespace cartwheel::server {

EncodingLimits EncodingsOf(const Config& config);

// Where an operation finds the values of its keys. With neither field, in this node's replica.
struct Source {
  // The view of an atomic block, which also gets the changes. Not for operations on siblings.
  KeyView* view = nullptr;
  // For a read: what a quorum has merged of each key. If a root shows pages, the caller has brought
  // this node's replica up to date, and the items come from there.
  std::span<const cluster::Container* const> merged{};
};

struct RunOptions {
  cluster::Time now;
  // The caller has to ask other nodes between reading and writing. So Run makes no change and
  // fetches no further key, but returns both.
  bool only_decides = false;
  bool may_block = false;  // the client can wait until there is something to take
  bool may_slice = false;  // the client can wait for a SlicedCopy
  cluster::Decision decision{};
};

struct Outcome {
  ReplySummary summary;
  bool is_unreadable = false;  // a record is damaged or held, so the operation did not run
  bool blocks = false;         // there was nothing to take, and there is no reply
  // The operation leaves this work instead of changes. The reply must wait for its end.
  std::unique_ptr<SlicedCopy> copy{};

  // With only_decides. The views are valid until the next Run.
  bool wants_more_keys = false;  // the request has them now, and must run again; there is no reply
  std::span<const cluster::Change> changes{};     // one a key, kNone if it stays; empty for a read
  const cluster::Container* last_read = nullptr;  // in the replica
};

class Executor {
 public:
  // All arguments outlive it.
  Executor(cluster::Replica& replica, Statistics& statistics, ConflictLog& conflicts,
           const Config& config, const cluster::Identities& identities, uint64_t seed)
      : replica_(replica),
        statistics_(statistics),
        conflicts_(conflicts),
        config_(config),
        identities_(identities),
        random_state_(seed) {}

  // Other nodes help to choose which keys are evicted, and hear through `eviction` which are used.
  void TellUses(cluster::SharedEviction& eviction) { eviction_ = &eviction; }

  // Parses a command on keys whose arity fits. The error is the text of the reply.
  std::expected<void, std::string> Parse(const Command& command, Args args,
                                         cluster::Database database, OperationRequest& request);

  Outcome Run(OperationRequest& request, const Source& source, const RunOptions& options,
              resp::ReplyWriter& reply);

  // Makes the change that Run has decided for one key of the request. DYN.SET gets its reply only
  // here, because the reply names the write.
  void WriteDecided(const OperationRequest& request, size_t key, cluster::WriteOptions options,
                    cluster::Effect& effect, resp::ReplyWriter& reply);
  // Makes the changes of one key that an atomic block or a SlicedCopy has gathered.
  void Write(const cluster::KeyRef& ref, std::span<const cluster::Change> changes,
             const cluster::WriteOptions& options, cluster::Effect& effect);
  // The same on a node without peers, which needs no effects.
  void WriteAlone(const cluster::KeyRef& ref, const cluster::Change& change, int64_t now_ms);
  void WriteAlone(const KeyView& view, int64_t now_ms);

  // Whether changes were made since the last commit. Replies from here on depend on the next one.
  bool uncommitted() const { return uncommitted_; }
  void NoteChange() { uncommitted_ = true; }
  void OnCommit();

 private:
  // One pass of an operation over its keys.
  struct Pass {
    const OperationRequest& request;
    const RunOptions& options;
    Access access;
    resp::ReplyWriter& reply;
    Outcome& outcome;
  };

  bool Decide(const Pass& pass, const Source& source);
  bool DecideOnContainer(const Pass& pass);
  bool ReadValues(const Pass& pass, KeyView* view);
  bool ReadMerged(const Pass& pass, std::span<const cluster::Container* const> merged);
  bool MakeReady(const Pass& pass, const KeyView* view);
  void ForgetValues(size_t collections);
  void AddCollection(const Pass& pass, const cluster::KeyRef& ref, const KeyView::Found& found,
                     KeyView* view, cluster::Type absent_is);
  void AddSmall(const cluster::Container& container, cluster::Type absent_is, uint64_t next_number);
  void Apply(const Pass& pass, const cluster::Container* container = nullptr,
             const InPages* pages = nullptr);
  bool CopiesInSlices(const Pass& pass) const;
  void EndOnCollections(const Pass& pass, size_t reply_began);
  void TakeCollectionChanges();
  void AddMoreKeys(OperationRequest& request);
  void NoteRead(const Pass& pass, const cluster::KeyRef& ref, bool found,
                std::span<const cluster::SiblingHead> siblings);
  void NoteConflicts(ConflictKind kind, const cluster::KeyRef& ref,
                     std::span<const cluster::SiblingHead> siblings, int64_t now_ms);
  void NoteUse(const cluster::KeyRef& ref, cluster::Time now);

  cluster::Replica& replica_;
  Statistics& statistics_;
  ConflictLog& conflicts_;
  const Config& config_;
  const cluster::Identities& identities_;
  cluster::SharedEviction* eviction_ = nullptr;
  uint64_t random_state_;
  bool uncommitted_ = false;

  // The rest is scratch of one operation, and keeps its memory for the next.
  cluster::Loaded loaded_;
  cluster::Effect effect_;
  std::vector<size_t> key_indexes_;
  std::vector<std::optional<cluster::Value>> values_;
  std::vector<std::string> texts_;  // of the counters among merged values
  std::vector<cluster::Change> changes_;
  std::vector<std::string> more_keys_;
  std::deque<cluster::Container> containers_;  // of an operation on several collections
  std::vector<cluster::SmallCollection> small_;
  std::vector<std::unique_ptr<cluster::PagedCollection>> paged_;  // outside of atomic blocks
  std::vector<cluster::ChangingCollection*> collections_;         // one a key, small or paged
  std::vector<cluster::Collection*> seen_collections_;  // the same, as operations see them
};

}  // namespace cartwheel::server
