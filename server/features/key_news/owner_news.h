// Joins the news of one change, which each owner of the key sends to a node that is no owner.
//
// A read at an owner that has not told of the change yet may show the old value. So the change
// counts with its last news, and never with its first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "cluster/record/context.h"

namespace cartwheel::server {

class OwnerNews {
 public:
  // Returns true if the change counts now: all `owners` have told of it, or too many others wait.
  bool Add(std::string_view key, const cluster::Context::Interval& write, size_t owners) {
    if (waiting_.size() >= kMostWaiting) return true;
    const auto news =
        waiting_.try_emplace({write.last, write.actor, std::string(key)}, Waiting{write}).first;
    if (++news->second.owners < owners) return false;
    waiting_.erase(news);
    return true;
  }

  // Calls `take` with the key and the write of each change that has waited since before the last
  // call. Its other owners are slow, or it is a repair, which changes one owner alone.
  void TakeOverdue(const auto& take) {
    for (auto next = waiting_.begin(); next != waiting_.end();) {
      const auto news = next++;
      if (!std::exchange(news->second.is_old, true)) continue;
      take(std::get<std::string>(news->first), news->second.write);
      waiting_.erase(news);
    }
  }

 private:
  static constexpr size_t kMostWaiting = 16'384;

  struct Waiting {
    cluster::Context::Interval write;
    size_t owners = 0;
    bool is_old = false;
  };

  std::map<std::tuple<uint64_t, cluster::ActorId, std::string>, Waiting> waiting_;
};

}  // namespace cartwheel::server
