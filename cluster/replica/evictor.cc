#include "cluster/replica/evictor.h"

#include <algorithm>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "cluster/record/apply.h"
#include "cluster/record/removed.h"
#include "cluster/record/shown_dots.h"
#include "cluster/record/shown_value.h"
#include "cluster/replica/page_answers.h"

namespace cartwheel::cluster {
namespace {

// Returns, sorted, the dots of the live versions and the last dot of each live counter entry.
DotList LiveDotsOf(const Container& container) {
  DotList dots = DotsOfVersions(container);
  const auto add_last = [&dots](const Counter& counter) {
    for (const Counter::Entry& entry : counter.entries()) {
      if (entry.IsLive()) dots.push_back(entry.last());
    }
  };
  add_last(container.counter);
  for (const ElementCounter& each : container.element_counters) add_last(each.counter);
  std::ranges::sort(dots);
  return dots;
}

// `dots` must be sorted.
bool Has(std::span<const Dot> dots, Dot dot) {
  return std::ranges::binary_search(dots, dot);
}

std::string RandomPlace(std::optional<Partition> within, uint64_t& random_state) {
  const uint64_t random = NextRandom(random_state);
  const uint64_t slot = within
                            ? uint64_t{*within} * kSlotsPerPartition + random % kSlotsPerPartition
                            : random % kSlotCount;
  return StoreKeyPrefix(static_cast<Slot>(slot), 0, NextRandom(random_state));
}

uint64_t ColdnessOfExpiry(ExpireAt expire_at) {
  return UINT64_MAX - static_cast<uint64_t>(expire_at);
}

}  // namespace

// ---- how keys are used

bool Evictor::NoteUse(const KeyRef& ref, int64_t now_ms) {
  if (!usage_.tracks()) return false;
  return usage_.Touch(UseHashOf(ref), now_ms);
}

// The copy is already merged, so it is unknown whether the key was here before. A key whose
// frequency is below that of a new key is therefore noted as new. Any other key gets one more use.
void Evictor::NoteCopy(const KeyRef& ref, int64_t now_ms) {
  if (!usage_.tracks()) return;
  const uint64_t hash = UseHashOf(ref);
  usage_.IsAsNew(hash, now_ms) ? void(usage_.TouchNew(hash, now_ms))
                               : void(usage_.Touch(hash, now_ms));
  NoteIfRestored(hash, now_ms);
}

void Evictor::NoteWrite(const StoredRecord& before, int64_t now_ms) {
  if (!usage_.tracks()) return;
  const uint64_t hash = UseHashOf(before.store_key);
  before.state == StoredRecord::State::kAbsent ? void(usage_.TouchNew(hash, now_ms))
                                               : void(usage_.Touch(hash, now_ms));
  NoteIfRestored(hash, now_ms);
}

void Evictor::ExpectRestored(uint64_t hash, const UsageSketch::Earlier& use, int64_t now_ms) {
  constexpr int64_t kExpectedMs = 1000;
  constexpr size_t kMostExpected = 4096;
  if (use.idle_s) usage_.WantRecency();
  if (!usage_.tracks()) return;
  if (restored_.size() == kMostExpected) restored_.clear();
  restored_[hash] = {use, now_ms + kExpectedMs};
}

void Evictor::NoteIfRestored(uint64_t hash, int64_t now_ms) {
  const auto restored = restored_.extract(hash);
  if (restored && now_ms <= restored.mapped().until_ms)
    usage_.Restore(hash, restored.mapped().use, now_ms);
}

// ---- choosing

std::vector<Evictor::Doomed> Evictor::Choose(std::optional<Partition> within, const Terms& terms,
                                             uint64_t bytes, size_t limit, uint64_t& random_state,
                                             int64_t now_ms) {
  constexpr uint64_t kSmallRecord = 128;
  constexpr size_t kExpiriesCompared = 2'000;
  const size_t wanted = std::min<size_t>(limit, static_cast<size_t>(bytes / kSmallRecord) + 1);
  const bool by_use = GoesByUse(terms.policy);
  const bool by_expiry = terms.policy == EvictionPolicy::kVolatileTtl;
  const size_t samples = by_use ? std::max<size_t>(terms.samples, 1) : 1;
  VictimPool of_this_choice(wanted);
  VictimPool& pool = by_use && !within ? victims_ : of_this_choice;
  // Keys are stored in the order of their hashes, so neighbouring keys are a random sample. A
  // choice that does not go by use, and is among all partitions, goes on where the last one ended.
  // Evicting neighbours in this way frees whole pages of the data file.
  if (by_use || within || hand_.empty()) hand_ = RandomPlace(within, random_state);
  // The expiry index gives exactly the keys that expire next, but it is not ordered by partition.
  // So it serves only a choice among all partitions.
  const bool has_index = !within && TakesOnlyWhatExpires(terms.policy);
  size_t offered = 0;
  if (!by_expiry || !has_index) {
    const size_t count = by_expiry ? kExpiriesCompared : wanted * samples;
    offered = OfferSamples(within, hand_, count, terms, pool, now_ms);
  }
  if (has_index && pool.size() == 0) offered = OfferNextToExpire(wanted, of_this_choice);
  // Only about one of `samples` sampled keys is chosen, even if the sample is smaller than planned.
  // Choosing more of a small sample would evict keys that are no colder than keys elsewhere.
  const size_t most = std::min(wanted, offered / samples + 1);
  std::vector<Doomed> doomed;
  for (uint64_t chosen = 0; chosen < bytes && doomed.size() < most;) {
    const bool is_sample = pool.size() > 0;
    const auto victim = (is_sample ? pool : of_this_choice).Take();
    if (!victim) break;
    if (is_sample && !IsCold(*victim, terms, now_ms)) continue;
    record_.store_key = victim->store_key;
    hand_ = victim->store_key + '\0';
    records_->Load(record_);
    if (!MayGo(record_.partition(), terms) || pages_->IsSwept(record_.store_key)) continue;
    doomed.push_back({.database = record_.database(),
                      .key = std::string(record_.key()),
                      .dots = LiveDotsOf(record_.container)});
    chosen += record_.store_key.size() + BytesOf(record_.container);
    if (!record_.container.paging) continue;
    const LargeCollection& large = pages_->Open(record_);
    for (const Dot dot : BasesOf(pages_->DotsAround(large))) doomed.back().dots.push_back(dot);
    chosen += large.directory.bytes();
  }
  return doomed;
}

// Offers up to `count` keys that the policy may evict to `pool`. It walks from the store key `from`
// to the end, and then from the beginning up to `from`. Returns how many keys it offered.
size_t Evictor::OfferSamples(std::optional<Partition> within, const std::string& from, size_t count,
                             const Terms& terms, VictimPool& pool, int64_t now_ms) {
  // The walk ends after this many keys that may not be evicted. It ends sooner without `within`,
  // because Choose can then fall back on the expiry index.
  size_t looks_in_vain = within ? 2'000 : 500;
  size_t offered = 0;
  const auto goes_on = [&] { return offered < count && looks_in_vain > 0; };
  KeyWalk walk(*records_, within);
  for (const bool is_behind : {true, false}) {
    if (!goes_on()) break;
    is_behind ? walk.Seek(from) : walk.SeekFirst();
    while (walk.AtKey() && goes_on() && (is_behind || walk.store_key() < from)) {
      if (walk.parts().page) {  // skip the slot's pages: they are evicted with their keys
        walk.Seek(StoreKeyPrefix(walk.parts().slot + 1, 0, 0));
        continue;
      }
      const auto coldness = ColdnessOf(walk, terms, now_ms);
      if (coldness) pool.Offer(walk.store_key(), *coldness);
      coldness ? ++offered : --looks_in_vain;
      walk.Next();
    }
  }
  return offered;
}

size_t Evictor::OfferNextToExpire(size_t count, VictimPool& pool) {
  for (const std::string& entry : records_->expiries().First({}, count)) {
    if (!records_->LoadExpiring(entry, record_)) continue;  // the entry was stale, and is removed
    pool.Offer(record_.store_key, ColdnessOfExpiry(record_.gone_at));
  }
  return pool.size();
}

// Whether the key in `record_` may be evicted. A damaged record has an empty container, and stays.
bool Evictor::MayGo(Partition partition, const Terms& terms) const {
  return records_->ownership().Owns(partition) && !record_.container.IsDeleted() &&
         (!TakesOnlyWhatExpires(terms.policy) || GoneAt(record_.container) != kNoExpiry);
}

// Returns the coldness of the walk's current key: the larger it is, the sooner the key is evicted.
// Returns nullopt if the key may not be evicted (see MayGo).
std::optional<uint64_t> Evictor::ColdnessOf(const KeyWalk& walk, const Terms& terms,
                                            int64_t now_ms) {
  const Partition partition = PartitionOf(walk.parts().slot);
  const bool may_go = walk.MayBeHidden() ? walk.Read(record_.container) && MayGo(partition, terms)
                                         : !TakesOnlyWhatExpires(terms.policy) &&
                                               records_->ownership().Owns(partition);
  if (!may_go || IsBlockRecord(walk.parts().key)) return std::nullopt;
  if (terms.policy == EvictionPolicy::kVolatileTtl) {
    return ColdnessOfExpiry(GoneAt(record_.container));
  }
  return GoesByUse(terms.policy) ? usage_.ColdnessOf(UseHashOf(walk.store_key()), now_ms) : 0;
}

// Whether the candidate is still as cold as when it was sampled. Under other policies than LRU and
// LFU the result is always true.
bool Evictor::IsCold(const Victim& victim, const Terms& terms, int64_t now_ms) {
  return !GoesByUse(terms.policy) ||
         usage_.ColdnessOf(UseHashOf(victim.store_key), now_ms) >= victim.coldness;
}

// ---- letting go

std::vector<Evictor::Evicted> Evictor::MakeRoom(const Terms& terms, uint64_t bytes, size_t limit,
                                                uint64_t& random_state, int64_t now_ms) {
  // Choose can return nothing although keys could be evicted: all its candidates may have been used
  // since they were sampled, or be damaged. So the loop allows several choices without a result,
  // unless the policy evicts only keys with an expiry and there is none.
  const bool none_may_go =
      TakesOnlyWhatExpires(terms.policy) &&
      std::ranges::all_of(records_->counts(), [](const Counts& each) { return each.expires == 0; });
  size_t choices_in_vain = none_may_go ? 0 : 8;
  std::vector<Evicted> evicted;
  const int64_t volume_before = records_->volume();
  for (uint64_t freed = 0; freed < bytes && evicted.size() < limit && choices_in_vain > 0;) {
    const size_t most = std::min(kVictimPool, limit - evicted.size());
    const size_t before = evicted.size();
    for (const Doomed& doomed :
         Choose(std::nullopt, terms, bytes - freed, most, random_state, now_ms)) {
      auto gone = LetGo({doomed.database, doomed.key}, doomed.dots, Floor{}, now_ms).evicted;
      if (!gone) continue;
      // `gone->bytes` leaves out the overhead of a record, which is most of the freed room if
      // values are small. So the decrease of the store's volume counts instead if it is larger.
      const int64_t shrunk = std::max<int64_t>(volume_before - records_->volume(), 0);
      freed = std::max(freed + gone->bytes, static_cast<uint64_t>(shrunk));
      evicted.push_back(*std::move(gone));
    }
    if (evicted.size() == before) --choices_in_vain;
  }
  return evicted;
}

// Describes the key in `record_`. Call this before its versions are removed.
Evictor::Evicted Evictor::Describe(int64_t now_ms) {
  return {.database = record_.database(),
          .key = std::string(record_.key()),
          .bytes = record_.store_key.size() + BytesOf(record_.container),
          .was_shown = ShownValue(record_.container, now_ms, text_).has_value()};
}

Evictor::Left Evictor::LetGo(const KeyRef& ref, std::span<const Dot> chosen, const Floor& floor,
                             int64_t now_ms) {
  DotList dots(chosen.begin(), chosen.end());
  std::ranges::sort(dots);  // the wire format does not demand an order
  EncodeStoreKey(ref, record_.store_key);
  records_->LoadToChange(record_);
  const Partition partition = record_.partition();
  if (record_.state == StoredRecord::State::kDamaged || !records_->ownership().Owns(partition))
    return {};
  Container& container = record_.container;
  if (container.paging) return LetGoOfPages(dots, now_ms);
  const auto is_doomed = [&](const Version& version) { return Has(dots, version.dot); };
  const auto is_doomed_count = [&](const Counter::Entry& entry) {
    return entry.IsLive() && Has(dots, entry.last());
  };
  const auto has_doomed_count = [&](const Counter& counter) {
    return std::ranges::any_of(counter.entries(), is_doomed_count);
  };
  const auto is_doomed_element = [&](const Element& element) { return Has(dots, element.dot); };
  const bool has_any =
      std::ranges::any_of(container.versions, is_doomed) ||
      std::ranges::any_of(container.elements, is_doomed_element) ||
      has_doomed_count(container.counter) ||
      std::ranges::any_of(container.element_counters, has_doomed_count, &ElementCounter::counter);
  Left left;
  if (has_any) {
    left.evicted = Describe(now_ms);
    records_->feed().Note(ref, left.evicted->was_shown ? Cause::kEvicted : Cause::kExpired);
  }
  const bool is_early = NoteEarly(dots);
  if (!has_any && !is_early) return {};
  const auto gone = std::ranges::remove_if(container.versions, is_doomed);
  container.versions.erase(gone.begin(), gone.end());
  container.counter.ResetIf(is_doomed_count);
  EraseElements(container.elements, is_doomed_element);
  for (ElementCounter& each : container.element_counters) each.counter.ResetIf(is_doomed_count);
  if (container.has_siblings) NoteSiblings(container);
  const bool all_know = records_->ownership().alone
                            ? container.IsDeleted()
                            : records_->MayForgetIn(partition) && MayForget(container, floor);
  if (all_know) {
    records_->Erase(record_);
    return left;
  }
  const size_t bytes = records_->Save(record_, now_ms);
  if (container.IsDeleted()) left.context_bytes = bytes;
  return left;
}

// Does the work of LetGo for a large collection, whose root is in `record_`. Here each dot also
// stands for all earlier dots of its actor.
Evictor::Left Evictor::LetGoOfPages(std::span<const Dot> dots, int64_t now_ms) {
  ReceivedDots doomed;
  for (const Dot dot : dots) {
    if (!records_->vnodes().IsBehind(record_.partition(), dot))
      doomed.RaiseBase(dot.actor, dot.number);
  }
  LargeCollection& large = pages_->Open(record_);
  Left left;
  Container& root = record_.container;
  if (!root.IsDeleted()) {
    left.evicted = Describe(now_ms);
    left.evicted->bytes += large.directory.bytes();
    records_->feed().Note(record_.ref(),
                          left.evicted->was_shown ? Cause::kEvicted : Cause::kExpired);
  }
  DropRemovedAtPeer(root, nullptr, doomed);
  records_->Save(record_, now_ms);
  pages_->Clear(large, ClearedDots(doomed), /*is_all=*/doomed.Includes(pages_->DotsAround(large)));
  return left;
}

// Adds those `dots` that have not arrived here yet to the context of `record_`, so that their
// versions are dropped when they arrive. Returns whether it added any. An absent key starts with an
// empty context. This does not work for increments, since a reset needs their sums.
bool Evictor::NoteEarly(std::span<const Dot> dots) {
  const Partition partition = record_.partition();
  Container& container = record_.container;
  const ReceivedDots& received = records_->vnodes().Of(partition).received;
  Context early;
  for (const Dot dot : dots) {
    if (received.Has(dot) || container.context.Covers(dot)) continue;
    Context one;
    one.Append(dot);
    early.Join(one);
  }
  if (early.empty() || records_->vnodes().IsBehind(partition, early)) return false;
  container.context.Join(early);
  return true;
}

bool Evictor::ForgetDeletion(const KeyRef& ref, const Floor& floor) {
  EncodeStoreKey(ref, record_.store_key);
  records_->LoadToChange(record_);
  const bool has_deletion =
      record_.state == StoredRecord::State::kSound && record_.container.IsDeleted();
  if (!has_deletion || record_.container.paging) return true;
  if (!records_->MayForgetIn(record_.partition()) || !MayForget(record_.container, floor)) {
    return false;
  }
  records_->Erase(record_);
  return true;
}

std::optional<Partition> Evictor::PartitionNextToExpire(uint64_t random) {
  constexpr size_t kNext = 64;
  const auto entries = records_->expiries().First({}, kNext);
  if (entries.empty()) return std::nullopt;
  const ExpiryEntry entry = ExpiryEntry::Decode(entries[random % entries.size()]);
  const auto parts = DecodeStoreKey(entry.store_key);
  return parts ? std::optional(PartitionOf(parts->slot)) : std::nullopt;
}

}  // namespace cartwheel::cluster
