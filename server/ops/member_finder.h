// Looks up many members in one set or sorted set, for commands such as SINTER and ZDIFF. A
// collection finds a member by a walk through its page. So a hash table of all members pays off
// once a tenth of them is asked for.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/record/collection.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {

class MemberFinder {
 public:
  // The finder borrows from `set`, which must not change meanwhile.
  explicit MemberFinder(cluster::Collection& set) : set_(&set) {}

  std::optional<cluster::Item> Find(std::string_view name) {
    constexpr uint64_t kLeastLookups = 16;
    if (scores_.empty()) {
      if (++lookups_ < kLeastLookups + set_->size() / 10) return set_->Find(name);
      scores_.reserve(set_->size());
      set_->ForEach([this](const cluster::Item& item) { scores_.emplace(item.name, item.score); });
    }
    const auto found = scores_.find(name);
    if (found == scores_.end()) return std::nullopt;
    return cluster::Item{.name = found->first, .score = found->second};
  }

 private:
  cluster::Collection* set_;
  uint64_t lookups_ = 0;
  boost::unordered_flat_map<std::string_view, double, storage::NameHash> scores_;
};

}  // namespace cartwheel::server
