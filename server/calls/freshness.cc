#include "server/calls/freshness.h"

#include <algorithm>
#include <ranges>
#include <variant>

#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

// Whether `store` has all that it ever had of the call's key with this index.
bool HasLostNothing(cluster::Replica& store, const CoordinatedCall& call, size_t key) {
  const cluster::Partition partition = call.PartitionOf(key);
  return !store.Owns(partition) ||
         (!store.IsDamaged(call.request.keys[key]) && store.IsComplete(partition));
}

}  // namespace

bool Freshness::MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs,
                               const CallOptions& options, cluster::Time now) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  return node_.leases().Allows(partition, options.levels, now.monotonic_us) &&
         (!store_.open_keys().Has(ref) || IsPlanted(Mutation::kShowsOpenKeys)) &&
         (store_.block_records().IntentOn(ref) != cluster::IntentState::kPending ||
          IsPlanted(Mutation::kReadsPastIntent)) &&
         (!store_.pages().has_any() || store_.page_work().Prepare(ref, needs)) &&
         (options.session == nullptr || (!options.session->IsAsking(partition) &&
                                         HasReceived(options.session->Find(ref), partition)));
}

bool Freshness::HasAllSeen(const CoordinatedCall& call) {
  return std::ranges::all_of(
      std::views::iota(size_t{0}, call.request.keys.size()),
      [&](size_t key) { return HasReceived(call.SeenOf(key), call.PartitionOf(key)); });
}

// The session need not remember a write that every owner has.
void Freshness::NoteLocalRead(const cluster::KeyRef& ref, const cluster::Container& read,
                              const CallOptions& options, Writers& writers) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  const bool is_everywhere = node_.leases().IsEverywhere(partition, read.context);
  if (is_everywhere && !read.paging) return;
  if (!is_everywhere && options.session != nullptr)
    options.session->Learn(ref, cluster::SeenOf(read));
  dirty_.NoteLocal(ref, partition, options.levels, writers);
}

// The gateway of a forwarded call may be no owner, and may have to ask stand-ins next time. So its
// session remembers every write.
void Freshness::NoteLocalRead(CoordinatedCall& call, const cluster::KeyRef& ref,
                              const cluster::Container& read) {
  NoteLocalRead(ref, read, call.options, call.reads.writers);
  if (call.options.session == nullptr)
    NoteSeen(ref, cluster::SeenOf(read), nullptr, call.has_one_key(), call.result);
}

bool Freshness::CountsLocally(const CoordinatedCall& call) {
  if (!std::holds_alternative<IncrByOp>(call.request.operation)) return false;
  return HasLostNothing(store_, call, 0) && HasReceived(call.SeenOf(0), call.PartitionOf(0));
}

bool Freshness::MayWriteBlindly(const CoordinatedCall& call) {
  if (call.access != Access::kBlindWrite) return false;
  // With W=1, the client has asked to wait for no other node.
  return store_.is_alone() || call.options.levels.w == 1 ||
         std::ranges::all_of(std::views::iota(size_t{0}, call.request.keys.size()),
                             [&](size_t key) { return HasLostNothing(store_, call, key); });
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

// The reply of an update may depend on keys that it only reads. With several keys the stream of
// writes must be in use, in which that reply waits behind the earlier writes of the whole team.
bool Freshness::MaySkipRead(const CoordinatedCall& call) {
  const size_t keys = call.request.keys.size();
  if (!IsPlainWrite(call.ordering) || keys == 0) return false;
  const auto needs_no_read = [&](size_t key) {
    const cluster::Partition partition = call.PartitionOf(key);
    if (keys > 1 && !(node_.ring().teams().AreOfOne(partition, call.PartitionOf(0)) &&
                      node_.writes().Streams(partition, call.options.levels)))
      return false;
    return IsCurrent(call, partition) && HasReceived(call.SeenOf(key), partition) &&
           store_.IsComplete(partition);
  };
  return std::ranges::all_of(std::views::iota(size_t{0}, keys), needs_no_read);
}

bool Freshness::NeedsNoRead(const CoordinatedCall& call, size_t key) {
  const cluster::Partition partition = call.PartitionOf(key);
  return IsCurrent(call, partition) && HasReceived(call.SeenOf(key), partition) &&
         !store_.IsDamaged(call.request.keys[key]);
}

bool Freshness::MayUseUnread(const CoordinatedCall& call, const cluster::KeyRef& ref) {
  const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
  return IsCurrent(call, partition) && !store_.page_work().IsHeld(ref) && !store_.IsDamaged(ref);
}

bool Freshness::HasReceived(const cluster::Seen* seen, cluster::Partition partition) {
  if (seen == nullptr) return true;
  const cluster::Dot in_pages = seen->in_pages.value_or(cluster::Dot{});
  return (in_pages == cluster::Dot{} || store_.vnodes().HasReceived(partition, in_pages)) &&
         std::ranges::all_of(
             seen->context.intervals(), [&](const cluster::Context::Interval& each) {
               return store_.vnodes().HasReceived(partition, {each.actor, each.last});
             });
}

}  // namespace cartwheel::server
