#include "server/client/supply.h"

#include "server/ops/stream.h"
#include "server/ops/stream_reads.h"

namespace cartwheel::server {

bool Wanted::is_of_group() const {
  return type == cluster::Type::kStream && AwaitedEntries::Decode(of_stream).group;
}

Supply::Supply(cluster::Collection* items)
    : items_(items), left_(items == nullptr ? 0 : items->size()) {}

bool Supply::Take(const Wanted& wanted) {
  if (items_ == nullptr || items_->type() != wanted.type) return wanted.is_of_group();
  const auto take_one = [](uint64_t& left) {
    if (left == 0) return false;
    --left;
    return true;
  };
  if (wanted.type != cluster::Type::kStream) return take_one(left_);
  const AwaitedEntries awaited = AwaitedEntries::Decode(wanted.of_stream);
  Stream stream(*items_);
  if (!awaited.group) return stream.LastEntry() && stream.LastEntry()->id > awaited.after;
  auto left = left_by_group_.find(*awaited.group);
  if (left == left_by_group_.end()) {
    const auto group = stream.FindGroup(*awaited.group);
    if (!group) return true;
    const auto first = IdAfter(group->last_id);
    left =
        left_by_group_.emplace(*awaited.group, first ? stream.CountEntries({.first = *first}) : 0)
            .first;
  }
  return take_one(left->second);
}

}  // namespace cartwheel::server
