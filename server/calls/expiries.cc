#include "server/calls/expiries.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <vector>

#include "server/ops/parsers.h"

namespace cartwheel::server {
namespace {

// The node runs these two commands for itself. Clients never send them.
constexpr Command kDeleteExpired = {.name = "expired",
                                    .arity = 2,
                                    .flags = kWrite,
                                    .keys = {.first = 1, .last = 1, .step = 1, .flags = kKeyRw},
                                    .parse = ParseDeleteExpired,
                                    .ordering = Ordering::kLikeKey,
                                    .group = "generic",
                                    .summary = "Deletes a key that has expired."};

constexpr Command kDeleteExpiredFields = {
    .name = "hexpired",
    .arity = -3,
    .flags = kWrite,
    .keys = {.first = 1, .last = 1, .step = 1, .flags = kKeyRw},
    .parse = ParseDeleteExpiredFields,
    .ordering = Ordering::kAtCoordinator,
    .group = "hash",
    .summary = "Deletes fields that have expired."};

}  // namespace

// An expiry is an entry, and never sloppy: a majority may have renewed the key.
cluster::Levels Expiries::LevelsOf(cluster::Partition partition) const {
  return member_.node_driver().options().levels.OverMajority(
      member_.node().ring().OwnersOf(partition).size());
}

// Reads all healthy owners first, since any owner may be the only one that knows of a later expiry.
void Expiries::Delete(const cluster::Reaper::ExpiredCollection& expired, cluster::Time now) {
  cluster::Node& node = member_.node();
  const cluster::KeyRef ref{expired.database, expired.key};
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!node.regions().HearsAllWriters(partition, 1) ||
      !node.ways().To(partition, now.monotonic_us).exists)
    return replica_.reaper().Keep(expired);
  if (!node.routing().SpeaksForAllOwners(ref)) return;
  CallOptions options{.database = ref.database, .levels = LevelsOf(partition)};
  const auto healthy = static_cast<uint8_t>(std::ranges::count_if(
      node.ring().OwnersOf(partition),
      [&](cluster::NodeId owner) { return node.routing().IsHealthy(owner); }));
  options.levels.r = options.levels.pr = std::clamp(healthy, options.levels.pr, options.levels.n);
  const std::array<std::string_view, 2> args = {kDeleteExpired.name, ref.key};
  router_.BeginAt(node.self(), ReplyPlace{}, kDeleteExpired, args, options, now);
}

// A concurrent change of a field's expiry has another dot, so the field survives this deletion. A
// read of R owners is therefore enough. But a surviving field would lose its counter. So fields
// with counters are deleted only when a read can see the writes of all regions (HearsAllWriters).
void Expiries::DeleteFields(const cluster::FieldReaper::Expired& expired, cluster::Time now) {
  cluster::Node& node = member_.node();
  const cluster::KeyRef ref{expired.database, expired.key};
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!node.routing().SpeaksForAllOwners(ref) ||
      !node.ways().To(partition, now.monotonic_us).exists)
    return;
  if (expired.has_counts && !node.regions().HearsAllWriters(partition, member_.default_levels().w))
    return;
  std::vector<std::string_view> args = {kDeleteExpiredFields.name, ref.key};
  args.insert(args.end(), expired.fields.begin(), expired.fields.end());
  router_.BeginAt(node.self(), ReplyPlace{}, kDeleteExpiredFields, args,
                  {.database = ref.database, .levels = LevelsOf(partition)}, now);
}

}  // namespace cartwheel::server
