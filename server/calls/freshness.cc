#include "server/calls/freshness.h"

#include <algorithm>
#include <variant>

#include "storage/mutation.h"

namespace cartwheel::server {

bool Freshness::MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs,
                               const CallOptions& options, cluster::Time now) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  return node_.leases().Allows(partition, options.levels, now.monotonic_us) &&
         !options.session->IsAsking(partition) &&
         (!store_.open_keys().Has(ref) || IsPlanted(Mutation::kShowsOpenKeys)) &&
         (!store_.pages().has_any() || store_.page_work().Prepare(ref, needs)) &&
         HasReceived(options.session->Find(ref), partition);
}

bool Freshness::CountsLocally(const CoordinatedCall& call) {
  if (!std::holds_alternative<IncrByOp>(call.request.operation)) return false;
  const cluster::Partition partition = call.PartitionOf(0);
  return store_.IsComplete(partition) && HasReceived(call.SeenOf(0), partition);
}

// With R=1 a read would ask no other replica either.
bool Freshness::IsCurrent(const CoordinatedCall& call, cluster::Partition partition) {
  const cluster::Levels& levels = call.options.levels;
  if (!call.decision && (levels.r == 1 || store_.is_alone()))
    return node_.leases().Allows(partition, levels, 0);
  return node_.teams().IsCurrent(partition, levels);
}

bool Freshness::MaySkipRead(const CoordinatedCall& call) {
  if (!IsPlainWrite(call.ordering) || call.request.keys.size() != 1) return false;
  const cluster::Partition partition = call.PartitionOf(0);
  return IsCurrent(call, partition) && HasReceived(call.SeenOf(0), partition) &&
         IsTrusted(call.request.keys[0], partition);
}

bool Freshness::NeedsNoRead(const CoordinatedCall& call, size_t key, cluster::Time now) {
  const cluster::KeyRef& ref = call.request.keys[key];
  const cluster::Partition partition = call.PartitionOf(key);
  if (!IsCurrent(call, partition) || !HasReceived(call.SeenOf(key), partition) ||
      !store_.Load(ref, now.unix_ms, loaded_, cluster::Items::kMayStayPacked))
    return false;
  // A pop changes no key that seems to be missing.
  const bool only_pops = call.command->HasFlag(kBlocking) && call.command->keys.flags_of_rest == 0;
  return only_pops || IsTrusted(ref, partition);
}

bool Freshness::MayUseUnread(const CoordinatedCall& call, const cluster::KeyRef& ref) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!IsCurrent(call, partition) || store_.page_work().IsHeld(ref) ||
      !store_.LoadContainer(ref, loaded_))
    return false;
  // A record that seems to be missing may be damaged (see IsTrusted). Only the block's first run
  // reads such a key from the other owners, or a script that makes new keys might never end.
  return call.rounds > 0 || loaded_.record.bytes > 0 ||
         store_.reader().TreeOf(partition) != nullptr;
}

// Whether this replica has the writes that a client has seen. With nullptr it has seen none.
bool Freshness::HasReceived(const cluster::Seen* seen, cluster::Partition partition) {
  if (seen == nullptr) return true;
  const cluster::Dot in_pages = seen->in_pages.value_or(cluster::Dot{});
  return (in_pages == cluster::Dot{} || store_.vnodes().HasReceived(partition, in_pages)) &&
         std::ranges::all_of(
             seen->context.intervals(), [&](const cluster::Context::Interval& each) {
               return store_.vnodes().HasReceived(partition, {each.actor, each.last});
             });
}

// Returns false if the key has no record and the partition's Merkle tree is not built yet. The
// record may then stand under a damaged store key, and only the other owners' answers show that.
bool Freshness::IsTrusted(const cluster::KeyRef& ref, cluster::Partition partition) {
  return store_.reader().TreeOf(partition) != nullptr || store_.RecordBytes(ref) > 0;
}

}  // namespace cartwheel::server
