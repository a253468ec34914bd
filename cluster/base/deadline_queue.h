// A queue of deadlines that is fast if they are mostly added in ascending order, as the deadlines
// of requests with the same timeout are. It has three sorted FIFO queues, the *lanes*. A new
// deadline is appended to the first lane that stays sorted with it, or else goes into a heap.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <queue>
#include <utility>
#include <vector>

namespace cartwheel::cluster {

// Each entry is a time and a `What`, which says what is due, such as the id of a request. Entries
// come out sorted by time and then by `What`, whatever the order in which they were added.
template <typename What>
class DeadlineQueue {
 public:
  void Add(int64_t at_us, What what) {
    const Entry entry(at_us, what);
    for (Lane& lane : lanes_) {
      if (!lane.empty() && entry < lane.back()) continue;
      lane.push_back(entry);
      return;
    }
    heap_.push(entry);
  }

  // Returns the earliest deadline, or nullopt if the queue is empty.
  std::optional<int64_t> Next() const {
    const Entry* const first = First();
    return first == nullptr ? std::nullopt : std::optional(first->first);
  }

  // Removes the earliest entry and returns its `What`, if that entry is due at `now_us`. Returns
  // nullopt if no entry is due.
  std::optional<What> TakeDue(int64_t now_us) {
    const Entry* const first = First();
    if (first == nullptr || first->first > now_us) return std::nullopt;
    const What what = first->second;
    for (Lane& lane : lanes_) {
      if (lane.empty() || &lane.front() != first) continue;
      lane.pop_front();
      return what;
    }
    heap_.pop();
    return what;
  }

  // Drops entries from the front of each lane as long as `is_over` returns true for their `What`,
  // so that the caller sets no timer for work that has ended. Entries in the heap are not dropped.
  void DropWhile(const auto& is_over) {
    for (Lane& lane : lanes_) {
      while (!lane.empty() && is_over(lane.front().second)) lane.pop_front();
    }
  }

 private:
  using Entry = std::pair<int64_t, What>;
  using Lane = std::deque<Entry>;

  const Entry* First() const {
    const Entry* first = heap_.empty() ? nullptr : &heap_.top();
    for (const Lane& lane : lanes_) {
      if (!lane.empty() && (first == nullptr || lane.front() < *first)) first = &lane.front();
    }
    return first;
  }

  std::array<Lane, 3> lanes_;
  std::priority_queue<Entry, std::vector<Entry>, std::greater<>> heap_;
};

}  // namespace cartwheel::cluster
