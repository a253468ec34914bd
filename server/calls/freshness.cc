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

uint64_t VersionOf(std::span<const cluster::KeyRef> keys, cluster::Replica& store) {
  uint64_t sum = 0;
  for (const cluster::KeyRef& ref : keys) sum += store.VersionOf(ref);
  return sum;
}

bool Freshness::MayReadLocally(const cluster::KeyRef& ref, cluster::Needs needs,
                               const CallOptions& options, cluster::Time now) {
  const cluster::Partition partition = store_.PartitionOfUsed(ref);
  return node_.leases().Allows(partition, options.levels, now.monotonic_us) &&
         (!store_.open_keys().Has(ref) || MayShowOpen(ref, partition, now)) &&
         (store_.block_records().IntentOn(ref) == cluster::IntentState::kNone ||
          IsPlanted(Mutation::kReadsPastIntent)) &&
         (!store_.pages().has_any() || store_.page_work().Prepare(ref, needs)) &&
         (options.session == nullptr || HasReceived(options.session->Find(ref), partition));
}

bool Freshness::IsIncomplete(std::span<const cluster::KeyRef> keys,
                             const cluster::Levels& levels) const {
  return !levels.decides_locally && !levels.reads_any_owner() &&
         std::ranges::any_of(keys, [this](const cluster::KeyRef& ref) {
           return node_.regions().IsIncomplete(cluster::PartitionOfKey(ref.key));
         });
}

// The holder may read its own open entries under its lease, as the reply waits for their release.
bool Freshness::MayShowOpen(const cluster::KeyRef& ref, cluster::Partition partition,
                            cluster::Time now) {
  return node_.teams().MayRead(partition, now.monotonic_us) &&
         !node_.teams().IsOpenElsewhere(ref, partition);
}

bool Freshness::HasAllSeen(const CoordinatedCall& call) {
  return std::ranges::all_of(
      std::views::iota(size_t{0}, call.request.keys.size()),
      [&](size_t key) { return HasReceived(call.SeenOf(key), call.PartitionOf(key)); });
}

// While no member is away or behind, a released write is at every owner. The session need not
// remember it then.
bool Freshness::NoteLocalRead(const cluster::KeyRef& ref, const cluster::Loaded& read,
                              const CallOptions& options, cluster::Time now, ShownEntries& shown) {
  const bool is_exact = !options.levels.reads_any_owner() && !store_.is_alone();
  const auto unreleased = is_exact || store_.open_keys().Has(ref)
                              ? node_.teams().UnreleasedIn(store_.PartitionOfUsed(ref))
                              : std::nullopt;
  if (unreleased && !IsPlanted(Mutation::kAnswersDirtyReads)) shown.push_back(*unreleased);
  const bool is_everywhere = is_exact && !unreleased && node_.standings().has_nothing_to_say();
  if (!is_everywhere && options.session != nullptr && !read.container().context.empty())
    options.session->Learn(ref, cluster::SeenOf(read.container()));
  if (!is_exact || !node_.ring().is_home() || IsPlanted(Mutation::kHidesByOwnClock)) return true;
  return !read.IsDue(now.unix_ms);
}

// The gateway of a forwarded call may be no owner, and may have to ask stand-ins next time. So its
// session remembers every write.
bool Freshness::NoteLocalRead(CoordinatedCall& call, const cluster::KeyRef& ref,
                              const cluster::Loaded& read, cluster::Time now) {
  if (call.options.session == nullptr)
    NoteSeen(ref, cluster::SeenOf(read.container()), nullptr, call.has_one_key(), call.result);
  return NoteLocalRead(ref, read, call.options, now, call.reads.shown);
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

// A blind write and an increment need no old value for their reply's sake, so R does not matter.
cluster::Levels Freshness::LevelsToRead(const CoordinatedCall& call) {
  cluster::Levels levels = call.options.levels;
  if (call.under_term && (call.access == Access::kBlindWrite ||
                          std::holds_alternative<IncrByOp>(call.request.operation))) {
    levels.r = static_cast<uint8_t>(cluster::MajorityOf(levels.n));
    levels.pr = 0;
  }
  return levels;
}

// An open key was read, if need be, by the command that has opened it.
bool Freshness::NeedsNoRead(const CoordinatedCall& call, size_t key) {
  const cluster::Partition partition = call.PartitionOf(key);
  const cluster::KeyRef& ref = call.request.keys[key];
  const cluster::Levels levels = LevelsToRead(call);
  if (call.only_reads() && levels.r > cluster::MajorityOf(levels.n)) return false;
  return (node_.teams().IsCurrent(partition, levels) ||
          (levels.pr == 0 && store_.open_keys().Has(ref))) &&
         HasReceived(call.SeenOf(key), partition) && !store_.IsDamaged(ref);
}

// A block without a term has no probe that its reply could wait for.
bool Freshness::MayUseUnread(const CoordinatedCall& call, const cluster::KeyRef& ref,
                             cluster::Time now) {
  const cluster::Partition partition = store_.PartitionOfUsed(ref);
  const cluster::Levels& levels = call.options.levels;
  const bool is_current = call.under_term
                              ? node_.teams().IsCurrent(partition, levels)
                              : node_.leases().Allows(partition, levels, now.monotonic_us) &&
                                    !node_.teams().UnreleasedIn(partition) &&
                                    !store_.IsDue(ref, now.unix_ms);
  return is_current && !store_.page_work().IsHeld(ref) && !store_.IsDamaged(ref);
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
