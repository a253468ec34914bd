// The one place where an operation meets data: for a client of this node, for a client of another
// node, and in an atomic block.
//
// An operation sees the values of its keys and decides how they change. A change is made in this
// node's replica at once, so later reads see it, and the turn's commit stores it. In an atomic
// block the changes gather in its KeyView first.
#pragma once

#include <deque>
#include <expected>
#include <forward_list>
#include <functional>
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
#include "cluster/ring/tag_rules.h"
#include "resp/reply_writer.h"
#include "server/client/notifications.h"
#include "server/client/reply.h"
#include "server/config/config.h"
#include "server/execute/chunking.h"
#include "server/execute/key_view.h"
#include "server/execute/sliced_write.h"
#include "server/ops/estimate_cache.h"
#include "server/stats/conflict_log.h"
#include "server/stats/statistics.h"
#include "server/table/command.h"

namespace cartwheel::cluster {
class SharedEviction;
}  // namespace cartwheel::cluster

namespace cartwheel::server {

EncodingLimits EncodingsOf(const Config& config);

// Where an operation finds the values of its keys. If neither field is set, in this node's replica.
struct Source {
  // The view of an atomic block, which also receives the changes. Not for operations that see
  // siblings, such as DYN.GET.
  KeyView* view = nullptr;
  // For a read: each key's record, as merged from a quorum. A large collection's items are read
  // from this node's replica instead, so the caller must bring that up to date first.
  std::span<const cluster::Container* const> merged{};
};

struct RunOptions {
  using OnLoad = std::function<void(const cluster::KeyRef&, const cluster::Loaded&)>;

  cluster::Time now;
  // Set if the caller must ask other nodes between reading and writing. Run then writes nothing and
  // loads no keys beyond the request's. The Outcome names the changes, or asks for more keys.
  bool only_plans = false;
  bool may_block = false;  // the command may block until there is an item, as BLPOP does
  bool may_slice = false;  // a large collection may be written over several turns (SlicedWrite)
  cluster::Decision decision{};
  Lane lane{};                                   // unless the source is a view, which has its own
  Concurrency concurrency = Concurrency::kNone;  // the same
  const OnLoad* on_load = nullptr;  // is shown the record of each key whose value is read
};

struct Outcome {
  ReplySummary summary;
  bool is_unreadable = false;  // a key is damaged or busy, so the operation did not run
  bool blocks = false;         // the command found no item and must block; no reply was written
  // The caller must write its slices before it sends the reply.
  std::unique_ptr<SlicedWrite> sliced{};

  // The remaining fields are set only with `only_plans`, and are valid until the next Run.
  bool wants_more_keys = false;  // keys were added to the request, so run it again; no reply yet
  // One change for each key, kNone for an unchanged key. Empty for a read.
  std::span<const cluster::Change> changes{};
  Notices notices{};                           // for Announce, once the changes are made
  const cluster::Loaded* last_read = nullptr;  // the last record loaded from the replica
  // As WriteOptions::is_loaded, for a write of the changes that follows at once.
  bool is_loaded = false;
};

class Executor {
 public:
  // All references must outlive this object.
  Executor(cluster::Replica& replica, Statistics& statistics, ConflictLog& conflicts,
           const Config& config, const cluster::Identities& identities, uint64_t seed)
      : replica_(replica),
        statistics_(statistics),
        conflicts_(conflicts),
        config_(config),
        identities_(identities),
        chunking_(replica, config),
        random_state_(seed) {}

  // In a cluster: reports each use of a key to `eviction`, so that other owners learn of it too.
  void TellUses(cluster::SharedEviction& eviction) { eviction_ = &eviction; }
  // Keys come here with their stored names. The rules are for the keys that a command does not
  // name. `tagging` must outlive all further calls.
  void UseTagging(const cluster::Tagging& tagging) { tagging_ = &tagging; }
  const cluster::Tagging& tagging() const { return *tagging_; }

  void UseStopwatch(int64_t (*stopwatch_us)()) { stopwatch_us_ = stopwatch_us; }

  // Operations tell their events to `notifications` from now on.
  void TellEvents(Notifications& notifications) { notifications_ = &notifications; }
  bool tells_events() const { return notifications_ != nullptr && notifications_->wanted() != 0; }
  void Announce(Notices notices) {
    if (!notices.empty()) notifications_->Add(std::move(notices));
  }

  // Parses a command on keys into `request`, or returns the error text for the client. The caller
  // has checked the number of arguments.
  std::expected<void, std::string> Parse(const Command& command, Args args,
                                         cluster::Database database, OperationRequest& request,
                                         bool no_touch = false);

  Outcome Run(OperationRequest& request, const Source& source, const RunOptions& options,
              resp::ReplyWriter& reply);

  // Writes the change that Run has planned for one key of the request. The reply of DYN.SET is
  // written only here, because its context includes the new write.
  void WritePlanned(const OperationRequest& request, size_t key, cluster::WriteOptions options,
                    cluster::Effect& effect, resp::ReplyWriter& reply);
  // Writes the changes of one key that an atomic block or a SlicedWrite has gathered.
  void Write(const cluster::KeyRef& ref, std::span<const cluster::Change> changes,
             const cluster::WriteOptions& options, cluster::Effect& effect);
  // Removes a key that has expired, and counts it.
  void Expire(const cluster::KeyRef& ref, const cluster::WriteOptions& options,
              cluster::Effect& effect);
  // Like Write, for a node without peers, where the caller needs no Effect.
  void WriteAlone(const cluster::KeyRef& ref, const cluster::Change& change, int64_t now_ms);
  void WriteAlone(const KeyView& view, int64_t now_ms);

  // Notes a read of the key for eviction.
  void NoteUse(const cluster::KeyRef& ref, cluster::Time now);

  // Whether changes were made since the last commit. If so, new replies depend on the next commit.
  bool uncommitted() const { return uncommitted_; }
  void NoteChange() { uncommitted_ = true; }
  void OnCommit();

 private:
  // The arguments of one attempt to run an operation. Run tries again if it asks for more keys.
  struct Pass {
    const OperationRequest& request;
    const RunOptions& options;
    Access access;
    resp::ReplyWriter& reply;
    Outcome& outcome;
    bool tells_events;
    Lane lane;
    Concurrency concurrency;
  };

  bool Decide(const Pass& pass, const Source& source);
  bool DecideOnContainer(const Pass& pass);
  bool ReadValues(const Pass& pass, KeyView* view);
  bool ReadMerged(const Pass& pass, std::span<const cluster::Container* const> merged);
  bool MakeReady(const Pass& pass, const KeyView* view);
  void MakePlain(cluster::Value& string);
  void PrefetchFrom(std::span<const cluster::KeyRef> keys, size_t next);
  void ForgetValues(size_t collections);
  void AddCollection(const Pass& pass, const cluster::KeyRef& ref, const KeyView::Found& found,
                     KeyView* view, cluster::Type absent_is);
  void OpenChunks(const Pass& pass, const KeyView::Found& found, KeyView* view);
  void ChooseFormOfSplice(const Pass& pass);
  void AddSmall(const cluster::Container* container, cluster::Type absent_is, uint64_t next_number);
  void Apply(const Pass& pass, const cluster::Container* container = nullptr,
             const InPages* pages = nullptr);
  bool CopiesInSlices(const Pass& pass) const;
  size_t MostTextAtOnce(const Pass& pass) const;
  void EndOnCollections(const Pass& pass, size_t reply_began);
  void TakeCollectionChanges();
  void NoteEdits(const OperationRequest& request, KeyView& view);
  bool IsOfView(const cluster::ChangingCollection& collection) const;
  void MakeNotices(const Pass& pass, KeyView* view);
  void AddMoreKeys(OperationRequest& request);
  void NoteRead(const Pass& pass, const cluster::KeyRef& ref, bool found,
                std::span<const cluster::SiblingHead> siblings);
  void NoteConflicts(ConflictKind kind, const cluster::KeyRef& ref,
                     std::span<const cluster::SiblingHead> siblings, int64_t now_ms);
  void NoteRestore(const cluster::KeyRef& ref, const cluster::UsageSketch::Earlier& use,
                   int64_t now_ms);

  cluster::Replica& replica_;
  Statistics& statistics_;
  ConflictLog& conflicts_;
  const Config& config_;
  const cluster::Identities& identities_;
  Chunking chunking_;
  cluster::SharedEviction* eviction_ = nullptr;
  static inline const cluster::Tagging kNoRules{};
  const cluster::Tagging* tagging_ = &kNoRules;
  Notifications* notifications_ = nullptr;
  int64_t (*stopwatch_us_)() = nullptr;
  uint64_t random_state_;
  EstimateCache estimates_;
  bool uncommitted_ = false;

  // The remaining members are scratch space for one operation, reused by the next.
  cluster::Loaded loaded_;
  cluster::Effect effect_;
  std::vector<size_t> key_indexes_;
  std::vector<std::optional<cluster::Value>> values_;
  std::vector<std::string> texts_;                // the values of counters as text, for ReadMerged
  std::forward_list<std::string> whole_strings_;  // what MakePlain has made
  std::vector<cluster::Change> changes_;
  std::vector<OpEvent> events_;
  std::vector<std::string> more_keys_;
  std::deque<cluster::Container> containers_;  // copies, for an operation on several collections
  std::vector<cluster::SmallCollection> small_;
  std::vector<std::unique_ptr<cluster::PagedCollection>> paged_;  // used only outside atomic blocks
  // One for each key, small or paged. An operation on strings has them up to its last key in
  // chunks.
  std::vector<cluster::ChangingCollection*> collections_;
  std::vector<std::optional<cluster::ChunkedValue>> chunks_;  // one for each key, or none
  std::vector<cluster::Collection*> seen_collections_;        // collections_, as OpInput takes them
};

}  // namespace cartwheel::server
