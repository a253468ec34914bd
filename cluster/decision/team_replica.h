// Joins the log of one team to this node's replica and disk.
//
// A coordinator makes a decision in the replica at once. Its entry is *open* until it is chosen,
// and has before-images. If the coordinator loses its term first, it *takes the entry back*: the
// effects go into the log as whole copies, and the records are as they were.
//
// If two owners are a majority, a follower applies the entries of a message when it gets them, all
// or none. They may then be deltas, and the log needs only their names. Among more owners an entry
// waits in the log until it is chosen, so it has to be whole.
#pragma once

#include <deque>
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
  // `context` outlives it. `has_lost_data` counts only if the disk has no log of the team: it says
  // whether there may have been one that is lost.
  TeamReplica(const TeamContext& context, const TeamId& team, bool has_lost_data);
  ~TeamReplica();

  // Makes the log anew from the store, as after a restart. The entries that were open there are
  // open again, and wait for TakeBack.
  void Load(const TeamId& gone);
  // The team has no partition any more. Only its terms stay on the disk, or nothing.
  void Dissolve(bool keeps_terms);

  TeamLog& log() { return *log_; }
  const TeamLog& log() const { return *log_; }

  // ---- a coordinator

  // The caller changes the replica while this lives, and then calls Add.
  OpenKeys::Capture Capture() {
    return {context_.store.open_keys(), gathering_, OpenKeys::Capture::Kind::kOpens};
  }
  bool HasOpened(const KeyRef& ref) const {
    return context_.store.open_keys().ImagesOf(ref) == &gathering_;
  }
  // Returns the index of the write's entry. An effect without dots only needs the term confirmed.
  LogIndex Add(const KeyRef& ref, const Effect& effect, std::string_view delta);
  bool has_open_keys() const { return !images_.empty() || !gathering_.empty(); }
  bool has_unchosen() const {
    return has_writes_ || log_->state().applied < log_->state().log.end();
  }
  // Whether this owner coordinates, and has applied all entries that earlier terms have left.
  bool is_established() const { return log_->coordinates() && log_->state().applied >= own_after_; }
  void Resign();
  void TakeBack();

  // ---- any owner

  void On(NodeId from, LogMessage message, Time now);
  // Returns false if an entry has to wait: a command holds one of its keys, or the disk is full.
  bool ApplyChosen(Time now);
  // Adds the partitions that have unapplied writes in the log, which the replica may lack.
  void AddUnapplied(PartitionSet& partitions) const;
  // Before the turn's commit. Returns whether the store has changed.
  bool Stage(Time now);
  // After the turn's commit, if that has succeeded.
  void SendMessages();

 private:
  enum class Applied : uint8_t { kYes, kNotNow, kNever };

  void CloseEntry();
  void CloseKeys(LogIndex up_to);
  void Store(const LogState& state);
  bool TakeEntries(std::span<const std::string_view> entries, Time now);
  bool ApplyAllOrNone(Time now);
  Applied Apply(const LoggedWrite& write, Time now);
  void OweAdopted(Time now);
  std::string WholeEntryOf(std::span<const std::string_view> entries);
  void MakeWhole(std::vector<std::string_view>& entries, std::string& bytes);

  const TeamContext& context_;
  TeamId team_;
  bool has_lost_unstored_;
  TeamStore disk_;
  std::optional<TeamLog> log_;
  uint64_t stored_rewrites_ = 0;
  bool is_unstored_ = false;
  LogIndex own_after_ = UINT64_MAX;  // the later entries were made in this replica
  EntryWriter entry_;                // of this turn
  bool has_writes_ = false;          // for that entry, even if none has changed anything
  BeforeImages gathering_;
  std::deque<EntryImages> images_;
  std::vector<LoggedWrite> writes_;  // scratch, reused
  Container container_;              // scratch, reused
};

}  // namespace cartwheel::cluster
