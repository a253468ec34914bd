// Runs the work on large collections that takes more than one turn: sweeps (page_store.h) and
// surveys, which walk over all pages to compute an order index or a digest. It also tracks the keys
// that a long command has locked with a Hold. Only commands on the affected keys wait.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "cluster/replica/needs.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class PageWork {
 public:
  explicit PageWork(PageStore& pages) : pages_(pages) {}

  // Locks a key. While a Hold exists, other commands on the key wait, and copies of the key from
  // other nodes are refused.
  class Hold {
   public:
    Hold(PageWork& work, const KeyRef& ref);
    ~Hold();
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

    // If so, its command must write no more.
    bool is_cancelled() const { return held_->second; }

   private:
    PageWork& work_;
    std::multimap<std::string, bool, std::less<>>::iterator held_;
  };
  bool IsHeld(const KeyRef& ref) { return !held_.empty() && held_.contains(StoreKeyOf(ref)); }
  bool IsSwept(const KeyRef& ref) { return pages_.has_sweeps() && pages_.IsSwept(StoreKeyOf(ref)); }
  void CancelHolds(const std::function<bool(const KeyRef&)>& is_chosen);
  // Whether any key has a Hold, or a sweep that is under way.
  bool is_busy() const { return !held_.empty() || pages_.has_sweeps(); }

  // Returns whether a command with these `needs` can run on the key now. If it returns false, the
  // key has a Hold, or the sweep or survey that the command needs is under way. Call it again when
  // TakeProgress has returned true.
  bool Prepare(const KeyRef& ref, Needs needs);
  // Begins the survey for `needs` unless it has begun. Returns whether it is done or has failed.
  bool Begin(LargeCollection& large, Needs needs);
  // For a command that cannot wait: finishes the key's sweep at once.
  void FinishSweep(const KeyRef& ref);
  // For a command that cannot wait: computes the order index or the digest at once. Returns false
  // if a page is damaged.
  bool Finish(LargeCollection& large, Needs needs);

  bool has_work() const;
  // Does one slice of each kind of pending work, for example one of a sweep and one of a survey.
  void Work();
  // Returns whether a sweep, a survey or a Hold that commands may wait for has ended since the last
  // call.
  bool TakeProgress();
  // Makes its next call return true.
  void NoteProgress() { has_progress_ = true; }

 private:
  const std::string& StoreKeyOf(const KeyRef& ref);
  const std::string* NextDrafted() const;
  bool Advance(LargeCollection& large, Needs needs);

  PageStore& pages_;
  std::multimap<std::string, bool, std::less<>> held_;  // true if the Hold is cancelled
  std::set<std::pair<std::string, Needs>> surveys_;
  std::set<std::string> awaited_sweeps_;
  bool is_hold_awaited_ = false;
  bool has_progress_ = false;
  std::string key_;  // scratch, reused
};

}  // namespace cartwheel::cluster
