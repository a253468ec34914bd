// Work on large collections that takes more than one turn: sweeps, surveys (passes that compute an
// order index or a digest), and commands that hold a key meanwhile. A command on such a key waits.
// Commands on other keys do not.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/replica/needs.h"
#include "cluster/replica/page_store.h"

namespace cartwheel::cluster {

class PageWork {
 public:
  explicit PageWork(PageStore& pages) : pages_(pages) {}

  // While a Hold exists, other commands wait for its key, and copies of the key are refused.
  class Hold {
   public:
    Hold(PageWork& work, const KeyRef& ref);
    ~Hold();
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

   private:
    PageWork& work_;
    std::multiset<std::string, std::less<>>::iterator held_;
  };
  bool IsHeld(const KeyRef& ref) { return !held_.empty() && held_.contains(StoreKeyOf(ref)); }
  bool IsSwept(const KeyRef& ref) { return pages_.has_sweeps() && pages_.IsSwept(StoreKeyOf(ref)); }
  // Whether any key is held or swept.
  bool is_busy() const { return !held_.empty() || pages_.has_sweeps(); }

  // Whether a command can run now. If not, the work that it waits for is under way.
  bool Prepare(const KeyRef& ref, Needs needs);
  // For a command that cannot wait: finishes the key's sweep at once.
  void FinishSweep(const KeyRef& ref);
  // For a command that cannot wait: computes the order index or the digest at once. Returns false
  // if a page is damaged.
  bool Finish(LargeCollection& large, Needs needs);

  bool has_work() const;
  // Does one slice of each kind of work, such as a sweep and a survey.
  void Work();
  // Whether something has ended since the last call that commands may wait for.
  bool TakeProgress();

 private:
  const std::string& StoreKeyOf(const KeyRef& ref);
  const std::string* NextDrafted() const;
  bool Advance(LargeCollection& large, Needs needs);

  PageStore& pages_;
  std::multiset<std::string, std::less<>> held_;
  std::set<std::pair<std::string, Needs>> surveys_;
  std::set<std::string> awaited_sweeps_;
  bool is_hold_awaited_ = false;
  bool has_progress_ = false;
  std::string key_;  // scratch, reused
};

}  // namespace cartwheel::cluster
