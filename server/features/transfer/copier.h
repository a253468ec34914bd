// Copies keys whole from the source, where their commands cannot be replayed.
//
// A slot is either *replayed* or *copied*. It is replayed while one primary's stream has its whole
// history. Once a key of it has moved, commands were missed or there is no stream, the slot is
// copied for the rest of the import: each change only makes its key dirty, and a dirty key is read
// again. That needs no order between the streams. The key is right once it has been read after its
// last change.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/features/transfer/dirty_keys.h"
#include "server/features/transfer/key_scan.h"
#include "server/features/transfer/loader.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Copier {
 public:
  // All references outlive it. The loader is the copier's alone.
  Copier(Dialer& dialer, const SourceMap& map, Loader& loader, int databases)
      : dialer_(dialer), loader_(loader), databases_(databases), reader_(dialer, map) {}

  bool Copies(cluster::Slot slot) const { return slots_[slot]; }
  bool copies_any() const { return copies_any_; }
  // The key has changed, and its slot is copied from now on.
  void Note(StoredKey key);
  // These slots are copied from now on. With `rechecks` the source may have deleted keys of them
  // unseen, so all that are here are read again.
  void CopySlots(const SlotSet& slots, bool rechecks);
  // No notification tells what the groups of a stream do.
  void NoteStreams();

  // A replayed write that is still under way could overwrite a copy. So after a slot has become
  // copied, the streams pause until their writes are done, and then the caller says so.
  bool awaits_quiet() const { return awaits_quiet_; }
  void NoteQuiet() { awaits_quiet_ = false; }

  // With `is_urgent` large keys do not rest. Returns true if more can be done at once.
  bool Work(Now now, bool is_urgent);

  bool has_room() const;  // for more dirty keys
  bool is_close() const;  // to having copied all but the keys that rest
  bool is_idle() const;
  size_t backlog() const { return dirty_.size() + asked_.size() + read_.size(); }
  uint64_t steps() const { return steps_; }  // grows while it gets on
  // Why the last round has failed, or "". Its keys are tried again.
  const std::string& trouble() const { return trouble_; }
  uint64_t failures() const { return failures_; }
  // Keys that were here before the import cannot be told from its own, and were not read again.
  bool has_found_keys() const { return loader_.queue().found_keys(); }
  bool has_skipped_recheck() const { return has_skipped_recheck_; }

 private:
  void Recheck(Now now);
  void TakeRound(Now now);
  void Store(Now now);

  Dialer& dialer_;
  Loader& loader_;
  int databases_;
  SlotSet slots_;
  bool copies_any_ = false;
  bool awaits_quiet_ = false;
  DirtyKeys dirty_;
  KeyReader reader_;
  std::vector<StoredKey> asked_;
  std::deque<DumpedKey> read_;
  bool is_storing_ = false;  // some of read_ are in the queue
  std::set<StoredKey> streams_;
  SlotSet to_recheck_;
  SlotSet rechecked_;  // by scan_
  bool wants_recheck_ = false;
  std::optional<KeyScan> scan_;
  bool has_skipped_recheck_ = false;
  uint64_t steps_ = 0;
  std::string trouble_;
  uint64_t failures_ = 0;
  int64_t ask_at_us_ = 0;
};

}  // namespace cartwheel::server
