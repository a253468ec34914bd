// Joins the log of one team to this node's replica and disk.
//
// A coordinator makes a write in the replica at once. Its entry is *open* until it is chosen,
// and has *before-images*: the records as they were before. If the coordinator loses its term
// first, it *takes the entry back*: it puts the effects into the log as whole copies, and restores
// the records.
//
// If two owners are a majority, an entry is chosen when it reaches a follower. So the follower
// applies the entries of a message at once, all or none. These entries may hold deltas, and the log
// keeps only their keys and dots. If a majority is larger, an entry waits in the log until it is
// chosen. It then has to be *whole*, that is, to hold whole copies and no deltas.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <vector>

#include "cluster/base/time.h"
#include "cluster/decision/team_context.h"
#include "cluster/replica/effect.h"
#include "cluster/replica/team_store.h"
#include "cluster/team/entry.h"
#include "cluster/team/team_log.h"

namespace cartwheel::cluster {

class TeamReplica {
 public:
  // `context` must outlive this object. `has_lost_data` matters only if the disk has no log of the
  // team. It then says whether this node may have had such a log and lost it.
  TeamReplica(const TeamContext& context, const TeamId& team, bool has_lost_data);
  ~TeamReplica();

  // Loads the log from the store, as after a restart. Entries that were stored as open are open
  // again, until TakeBack is called. `gone` lists the owners that are declared dead.
  void Load(const TeamId& gone);
  // Call this when the team has no partition any more. Removes the team's entries from the disk.
  // The team's terms stay there if `keeps_terms`, and are removed too otherwise.
  void Dissolve(bool keeps_terms);

  TeamLog& log() { return *log_; }
  const TeamLog& log() const { return *log_; }

  // ---- a coordinator

  // While the returned object lives, each change of a record opens its key and leaves a
  // before-image. The caller makes a decision's write during that time, and then calls Add.
  OpenKeys::Capture Capture() {
    return {context_.store.open_keys(), gathering_, OpenKeys::Capture::Kind::kOpens};
  }
  bool HasOpened(const KeyRef& ref) const {
    return context_.store.open_keys().ImagesOf(ref) == &gathering_;
  }
  // Adds a write to this turn's entry, and returns the index of that entry. An effect without dots
  // adds no bytes, but its entry still has to be chosen, which confirms this node's term.
  LogIndex Add(const KeyRef& ref, const Effect& effect, std::string_view delta);
  // The same for what the replica has got beside the log, which is never taken back. AddRecord logs
  // the key's record as it is now, with the pages in `pages`.
  LogIndex AddRecord(const KeyRef& ref, const DotList& dots, const PageRanges& pages);
  LogIndex AddMerge(const MergeWatcher::Merged& merged);
  bool has_open_keys() const { return !images_.empty() || !gathering_.empty(); }
  // The index of the last entry, which may be that of this turn.
  LogIndex end() const { return log_->state().log.end() + (has_writes_ ? 1 : 0); }
  // Whether this owner coordinates, and has applied all entries that earlier terms have left.
  bool is_established() const { return log_->coordinates() && log_->state().applied >= own_after_; }
  // The same, and these entries are released, so that no lease of an earlier term is left.
  bool has_ended_leases() const {
    return log_->coordinates() && log_->state().log.start >= own_after_;
  }
  void Resign();
  void TakeBack();

  // ---- any owner

  void On(NodeId from, LogMessage message, Time now);
  // Applies the chosen entries to the replica. Returns false if an entry has to wait, because a
  // command holds one of its keys or the disk is full.
  bool ApplyChosen(Time now);
  // Adds to `partitions` each partition that has a write in an entry which is not applied yet. The
  // replica may lack such a write.
  void AddUnapplied(PartitionSet& partitions) const;
  // Adds the keys of these writes. They are valid until the log changes.
  void AddUnapplied(std::vector<KeyRef>& keys) const;
  // Stores hints that bring the writes of an entry to `holder`.
  void Owe(NodeId holder, std::string_view entry, Time now);
  // Call both before the turn's commit. The first ends the turn's entry. The second writes the
  // state of the log to the store if that state has changed, and returns whether it has.
  void EndEntry(Time now);
  bool Stage();
  // Sends the log's messages. Call this after the turn's commit, and only if that has succeeded.
  // `name_leases` gives the leases for a promise.
  void SendMessages(const std::function<decltype(LogPromise::leases)()>& name_leases);

 private:
  enum class Applied : uint8_t { kYes, kNotNow, kNever };

  void CloseEntry();
  void CloseKeys(LogIndex up_to);
  void Store(const LogState& state);
  bool TakeEntries(std::span<const std::string_view> entries, Time now);
  bool ApplyAll(Time now);
  bool ApplyAllOrNone(Time now);
  Applied Apply(const LoggedWrite& write, Time now);
  void OweAdopted(Time now);
  void Owe(NodeId holder, const LoggedWrite& write, Time now);
  std::string WholeEntryOf(std::span<const std::string_view> entries);
  void MakeWhole(std::vector<std::string_view>& entries, std::string& bytes);

  const TeamContext& context_;
  TeamId team_;
  bool has_lost_unstored_;
  TeamStore disk_;
  std::optional<TeamLog> log_;
  uint64_t stored_rewrites_ = 0;
  bool is_unstored_ = false;
  // The entries after this index were made by this node as the coordinator, so the replica has
  // their effects already. UINT64_MAX while this node does not coordinate.
  LogIndex own_after_ = UINT64_MAX;
  EntryWriter entry_;        // collects the entry of this turn
  bool has_writes_ = false;  // Add was called for entry_, even if no write has changed anything
  BeforeImages gathering_;
  std::deque<EntryImages> images_;
  BeforeImages trial_;               // empty outside of ApplyAllOrNone
  LogIndex applying_ = 0;            // no write that Apply gets is of a later entry
  std::string copy_;                 // scratch, reused
  std::vector<LoggedWrite> writes_;  // scratch, reused
  Container container_;              // scratch, reused
};

}  // namespace cartwheel::cluster
