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

// Whether a read of the partition would bring the call nothing new. With R=1 or without peers, a
// read asks only this replica. Unless the call is a decision, it is then enough that this replica
// may answer local reads.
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
  // A blocking pop writes nothing to a key that seems to be missing. So it does no harm if the
  // record is only damaged, and the pop can do without the check of IsTrusted.
  const bool only_pops = call.command->HasFlag(kBlocking) && call.command->keys.flags_of_rest == 0;
  return only_pops || IsTrusted(ref, partition);
}

bool Freshness::MayUseUnread(const CoordinatedCall& call, const cluster::KeyRef& ref) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  if (!IsCurrent(call, partition) || store_.page_work().IsHeld(ref) ||
      !store_.LoadContainer(ref, loaded_))
    return false;
  // A record that seems to be missing may be damaged (see IsTrusted), so the key has to be read
  // from the other owners. This holds only in the block's first run. Otherwise a script that makes
  // new keys in each run might never end.
  return call.rounds > 0 || loaded_.record.bytes > 0 ||
         store_.reader().TreeOf(partition) != nullptr;
}

// Whether this replica has received all writes that a client has seen of a key. `seen` is nullptr
// if the client has seen none.
bool Freshness::HasReceived(const cluster::Seen* seen, cluster::Partition partition) {
  if (seen == nullptr) return true;
  const cluster::Dot in_pages = seen->in_pages.value_or(cluster::Dot{});
  return (in_pages == cluster::Dot{} || store_.vnodes().HasReceived(partition, in_pages)) &&
         std::ranges::all_of(
             seen->context.intervals(), [&](const cluster::Context::Interval& each) {
               return store_.vnodes().HasReceived(partition, {each.actor, each.last});
             });
}

// Returns false if the key has no record here and the partition's Merkle tree is not built yet.
// Until the tree is built, the record may only seem to be missing, because its store key is
// damaged. Only a read of the other owners would show that.
bool Freshness::IsTrusted(const cluster::KeyRef& ref, cluster::Partition partition) {
  return store_.reader().TreeOf(partition) != nullptr || store_.RecordBytes(ref) > 0;
}

}  // namespace cartwheel::server
