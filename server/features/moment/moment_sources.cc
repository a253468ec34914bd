#include "server/features/moment/moment_sources.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>

#include <fmt/format.h>

#include "cluster/record/received_dots.h"

namespace cartwheel::server {
namespace {

struct FrozenOwner {
  cluster::NodeId node;
  const FrozenPartition* has;
};
using FrozenOwners = boost::container::small_vector<FrozenOwner, 3>;

bool IncludesDots(std::string_view ours, std::string_view theirs) {
  if (ours == theirs) return true;
  cluster::ReceivedDots a;
  cluster::ReceivedDots b;
  return cluster::ReceivedDots::TakeFrom(ours, a) && cluster::ReceivedDots::TakeFrom(theirs, b) &&
         a.Includes(b);
}

// Copies from other regions do not wait for a moment. So an owner may have one that the coordinator
// has got just after it froze.
FrozenOwners SourcesAmong(const FrozenOwners& owners) {
  FrozenOwners sources;
  for (const FrozenOwner& owner : owners) {
    const auto is_included = [&](const FrozenOwner& other) {
      return IncludesDots(owner.has->dots, other.has->dots);
    };
    if (owner.has->is_complete && std::ranges::all_of(owners, is_included))
      sources.push_back(owner);
  }
  for (const FrozenOwner& owner : owners) {
    if (sources.empty() && owner.has->is_current) sources.push_back(owner);
  }
  return sources;
}

}  // namespace

std::expected<MomentSources, std::string> FindSources(const FrozenByNode& frozen,
                                                      size_t least_owners) {
  std::vector<FrozenOwners> owners(cluster::kPartitions);
  for (const auto& [node, partitions] : frozen) {
    for (const FrozenPartition& each : partitions) {
      if (each.partition < owners.size()) owners[each.partition].push_back({node, &each});
    }
  }
  MomentSources found;
  for (size_t partition = 0; partition < owners.size(); ++partition) {
    const auto fail = [=](std::string_view why) {
      return std::unexpected(fmt::format("partition {} {}", partition, why));
    };
    if (owners[partition].size() < least_owners) return fail("has too few owners that answer");
    const FrozenOwners sources = SourcesAmong(owners[partition]);
    if (sources.empty()) return fail("has no complete copy that this node can reach");
    for (const auto& [node, has] : sources) {
      if (!has->is_settled) return fail("has an unfinished decision");
      found[node].whole.set(partition);
      found[node].changes[partition] = has->knows_changes;
    }
  }
  return found;
}

}  // namespace cartwheel::server
