#include "server/execute/key_view.h"

#include <algorithm>
#include <charconv>
#include <tuple>
#include <utility>

#include "cluster/record/small_collection.h"
#include "cluster/record/string_bytes.h"

namespace cartwheel::server {
namespace {

using cluster::Change;

int64_t IntegerOrZero(std::string_view text) {
  int64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

void AddElements(Change change, std::vector<Change>& changes) {
  if (change.kind() == Change::Kind::kNone) return;
  const auto before = std::ranges::find(changes, Change::Kind::kElements, &Change::kind);
  // The items come before the expiry, which a paused script may have passed when it ends.
  if (before == changes.end())
    return void(changes.insert(std::ranges::find(changes, Change::Kind::kExpire, &Change::kind),
                               std::move(change)));
  before->elements().Follow(change.TakeElements());
  if (before->elements().empty()) *before = Change();
}

// Makes one change of a small collection's items and its new expiry, which other nodes can then
// make in place.
void JoinExpiry(std::vector<Change>& changes) {
  const auto items = std::ranges::find(changes, Change::Kind::kElements, &Change::kind);
  const auto expiry = std::ranges::find(changes, Change::Kind::kExpire, &Change::kind);
  if (items == changes.end() || expiry == changes.end() ||
      expiry->expire_at() == cluster::kNoExpiry)
    return;
  items->elements().expire_at = expiry->expire_at();
  changes.erase(expiry);
}

bool IsSpliceOrExpiry(const Change& change) {
  return change.kind() == Change::Kind::kSplice || change.kind() == Change::Kind::kExpire;
}

// Makes one change of two, for each of which IsSpliceOrExpiry. Both kinds name the expiry.
void Follow(Change& first, Change next) {
  if (first.kind() == Change::Kind::kExpire) return void(first = std::move(next));
  if (next.kind() == Change::Kind::kSplice) first.splices().Join(next.splices());
  first.set_expire_at(next.expire_at());
}

}  // namespace

cluster::Replica::Shown KeyView::Load(const cluster::KeyRef& ref, int64_t now_ms,
                                      cluster::Loaded& buffer, cluster::Items items, Found& found) {
  if (on_load_) on_load_(ref);
  const auto at = entries_.empty() ? entries_.end() : entries_.find(ref);
  if (at == entries_.end()) {
    found = {.stored = &buffer};
    return replica_.Load(ref, now_ms, buffer, items);
  }
  Entry& entry = at->second;
  if (!entry.is_copied && IsSpliceOrExpiry(entry.changes[0])) {
    found = {};
    if (const auto string = ShowUncopiedString(ref, entry.changes[0], now_ms, buffer))
      return cluster::IsExpired(string->expire_at, now_ms) ? std::nullopt : string;
  }
  Copy(ref, entry, now_ms);
  found = {.changed = entry.collection == nullptr ? nullptr : &entry.collection->container.get()};
  if (entry.value && cluster::IsExpired(entry.value->expire_at, now_ms)) return std::nullopt;
  if (entry.paged != nullptr && !entry.paged->Resume(replica_.pages().Find(ref)))
    return std::unexpected(cluster::ContainerFault::kChanged);
  return entry.value;
}

// Returns the stored string with the change, or nullopt if the key is no string.
std::optional<cluster::Value> KeyView::ShowUncopiedString(const cluster::KeyRef& ref,
                                                          const cluster::Change& change,
                                                          int64_t now_ms, cluster::Loaded& buffer) {
  auto value =
      replica_.Load(ref, now_ms, buffer, cluster::Items::kMayStayPacked).value_or(std::nullopt);
  if (change.kind() == Change::Kind::kSplice) {
    if (!value) value.emplace();
    value->unstored = &change.splices();
    value->written_at_ms = now_ms;
  }
  if (!value || cluster::IsCollection(value->type)) return std::nullopt;
  value->expire_at = change.expire_at();
  return value;
}

cluster::PagedCollection* KeyView::Paged(const cluster::KeyRef& ref, const cluster::Value& value,
                                         const Found& found) {
  Entry& entry = EntryOf(ref);
  if (!std::exchange(entry.is_copied, true)) CopyStored(value, *found.stored, entry);
  return entry.paged.get();
}

cluster::SmallCollection* KeyView::Grown(const cluster::KeyRef& ref) {
  constexpr size_t kManyItems = 128;
  constexpr size_t kManyCounters = 4;  // each is summed up whenever a collection is opened
  const auto found = entries_.find(ref);
  if (found == entries_.end() || found->second.collection == nullptr) return nullptr;
  const Entry& entry = found->second;
  Changing& collection = *entry.collection;
  const cluster::Container& container = collection.container.get();
  const bool has_many = (entry.value && cluster::IsChunked(entry.value->type)) ||
                        container.elements.size() > kManyItems ||
                        container.element_counters.size() > kManyCounters;
  if (collection.grown == nullptr && has_many &&
      std::ranges::count(entry.changes, Change::Kind::kElements, &Change::kind) > 0) {
    collection.grown = std::make_unique<cluster::SmallCollection>(
        &container, entry.value->type,
        cluster::SmallCollection::Options{
            .counts = !replica_.is_alone(), .next_number = collection.next_number, .lasts = true});
  }
  return collection.grown.get();
}

cluster::SmallCollection* KeyView::Packed(const cluster::KeyRef& ref, const cluster::Value& value,
                                          const cluster::Loaded& stored) {
  constexpr size_t kFewItems = 8;  // they are soon unpacked, if the block comes back to the key
  if (stored.packed()->count <= kFewItems) return nullptr;
  Entry& entry = EntryOf(ref);
  entry.is_copied = true;
  CopyStored(value, stored, entry);
  return entry.collection->grown.get();
}

bool KeyView::IsHeldByOther(const cluster::KeyRef& ref) const {
  if (!replica_.page_work().IsHeld(ref)) return false;
  const auto found = entries_.find(ref);
  return found == entries_.end() || found->second.hold == nullptr;
}

uint64_t KeyView::next_number(const cluster::KeyRef& ref) const {
  const auto found = entries_.find(ref);
  const bool changes = found != entries_.end() && found->second.collection != nullptr;
  return changes ? found->second.collection->next_number : 1;
}

KeyView::Entry& KeyView::EntryOf(const cluster::KeyRef& ref) {
  auto at = entries_.lower_bound(ref);
  if (at != entries_.end() && !KeyBefore()(ref, at->first)) return at->second;
  at = entries_.emplace_hint(at, std::piecewise_construct, std::tuple(ref.database, ref.key),
                             std::tuple());
  in_order_.push_back(&*at);
  return at->second;
}

// Fills the entry with what the replica holds, and makes the key's first change in it. Of a damaged
// record the block sees nothing: an operation that reads has failed before it changes.
void KeyView::Copy(const cluster::KeyRef& ref, Entry& entry, int64_t now_ms) {
  if (std::exchange(entry.is_copied, true)) return;
  cluster::Change first = entry.changes.empty() ? cluster::Change() : std::move(entry.changes[0]);
  entry.changes.clear();
  if (!first.replaces_all()) {
    const bool needs_items = first.kind() == Change::Kind::kElements;
    const auto value =
        replica_.Load(ref, now_ms, loaded_,
                      needs_items ? cluster::Items::kUnpacked : cluster::Items::kMayStayPacked);
    if (value && *value) CopyStored(**value, loaded_, entry);
  }
  Make(entry, std::move(first), now_ms);
}

void KeyView::CopyStored(const cluster::Value& value, const cluster::Loaded& stored, Entry& entry) {
  entry.bytes = value.bytes;
  entry.value = value;
  entry.value->bytes = entry.bytes;
  if (!cluster::IsCollection(value.type)) return;
  if (cluster::LargeCollection* const large = replica_.LargeOf(stored)) {
    entry.paged = std::make_unique<cluster::PagedCollection>(replica_.pages(), replica_.page_work(),
                                                             *large, /*lasts=*/true);
    return;
  }
  entry.collection = std::make_unique<Changing>();
  if (stored.packed() == nullptr || !stored.container().element_counters.empty())
    entry.collection->container = cluster::OwnedContainer(stored.container());
  if (stored.packed() == nullptr) return;
  cluster::PackedElements packed = *stored.packed();
  packed.bytes = entry.collection->packed = packed.bytes;
  entry.collection->grown = std::make_unique<cluster::SmallCollection>(
      packed, &entry.collection->container.get(),
      cluster::SmallCollection::Options{.counts = !replica_.is_alone(), .lasts = true});
}

void KeyView::Keep(const cluster::KeyRef& ref, int64_t now_ms) {
  replica_.page_work().FinishSweep(ref);
  Entry& entry = EntryOf(ref);
  Copy(ref, entry, now_ms);
  if (entry.seen) return;
  const auto container = replica_.LoadContainer(ref, loaded_);
  if (container) entry.seen = cluster::SeenOf(**container);
}

void KeyView::Pause(int64_t now_ms) {
  for (; paused_with_ < in_order_.size(); ++paused_with_) {
    auto& [key, entry] = *in_order_[paused_with_];
    const cluster::KeyRef ref{key.first, key.second};
    Copy(ref, entry, now_ms);
    if (replica_.pages().Find(ref) != nullptr)
      entry.hold = std::make_unique<cluster::PageWork::Hold>(replica_.page_work(), ref);
  }
}

bool KeyView::Resume(const cluster::KeyRef& ref) {
  const auto at = entries_.find(ref);
  return at == entries_.end() || at->second.paged == nullptr ||
         at->second.paged->Resume(replica_.pages().Find(ref));
}

void KeyView::Change(const cluster::KeyRef& ref, cluster::Change change, int64_t now_ms) {
  using Kind = Change::Kind;
  if (change.kind() == Kind::kNone) return;
  if (change.kind() == Kind::kElements) change.elements().OwnAll();
  Entry& entry = EntryOf(ref);
  has_changes_ = true;
  if (!entry.is_copied && entry.changes.empty() &&
      (change.kind() == Kind::kElements || IsSpliceOrExpiry(change)))
    return entry.changes.push_back(std::move(change));
  if (!entry.is_copied && IsSpliceOrExpiry(change) && IsSpliceOrExpiry(entry.changes[0]))
    return Follow(entry.changes[0], std::move(change));
  entry.is_copied |= change.replaces_all();
  Copy(ref, entry, now_ms);
  Make(entry, std::move(change), now_ms);
}

void KeyView::Make(Entry& entry, cluster::Change change, int64_t now_ms) {
  switch (change.kind()) {
    using enum Change::Kind;
    case kNone: return;
    case kPut:
      Put(entry, std::string(change.bytes()), change.expire_at(), change.type(), now_ms);
      entry.value->is_sparse = change.is_sparse();
      return;
    case kSplice: {
      cluster::StoredString string;
      if (entry.value && !cluster::IsExpired(entry.value->expire_at, now_ms))
        string = {.is_sparse = entry.value->is_sparse, .bytes = std::move(entry.bytes)};
      string.Splice(change.splices());
      Put(entry, std::move(string.bytes), change.expire_at(), change.type(), now_ms);
      entry.value->is_sparse = string.is_sparse;
      return;
    }
    case kDelete:
      entry.value.reset();
      entry.collection.reset();
      entry.paged.reset();
      entry.changes.clear();
      entry.changes.push_back(std::move(change));
      return;
    case kExpire: return Expire(entry, change.expire_at());
    case kAdd: return Add(entry, change.delta(), now_ms);
    case kSibling: return entry.changes.push_back(std::move(change));
    case kElements: return ChangeElements(entry, std::move(change), now_ms);
  }
}

// It replaces all that was done before.
void KeyView::Put(Entry& entry, std::string bytes, cluster::ExpireAt expire_at, cluster::Type type,
                  int64_t now_ms) {
  entry.collection.reset();
  entry.paged.reset();
  entry.bytes = std::move(bytes);
  entry.value = cluster::Value{
      .type = type, .bytes = entry.bytes, .expire_at = expire_at, .written_at_ms = now_ms};
  entry.changes.clear();
  entry.changes.push_back(Change::Put(entry.bytes, expire_at, type));
}

void KeyView::Expire(Entry& entry, cluster::ExpireAt expire_at) {
  if (entry.value) entry.value->expire_at = expire_at;
  if (entry.changes.size() == 1 && entry.changes[0].kind() == Change::Kind::kPut) {
    entry.changes[0] = Change::Put(entry.bytes, expire_at, entry.changes[0].type());
    return;
  }
  const auto before = std::ranges::find(entry.changes, Change::Kind::kExpire, &Change::kind);
  if (before == entry.changes.end()) {
    entry.changes.push_back(Change::Expire(expire_at));
  } else {
    *before = Change::Expire(expire_at);
  }
}

// All that the block does to the collection becomes one change. What it has put itself, and removes
// again, never comes.
void KeyView::ChangeElements(Entry& entry, cluster::Change change, int64_t now_ms) {
  cluster::ElementsChange& elements = change.elements();
  if (elements.replaces) {
    // So that later commands can name the items of one that is stored whole, as by SUNIONSTORE.
    for (size_t i = 0; i < elements.puts.size(); ++i) elements.puts[i].number = i + 1;
    entry.paged.reset();
    entry.changes.clear();
    entry.collection = std::make_unique<Changing>();
    entry.value = cluster::Value{.type = elements.type,
                                 .bytes = {},
                                 .expire_at = elements.expire_at,
                                 .written_at_ms = now_ms};
  }
  // The collection is missing only if the disk has failed to give the record a second time. The
  // turn's commit fails then.
  if (entry.collection == nullptr) return;
  Changing& collection = *entry.collection;
  cluster::MakeInView(elements, collection.container.get());
  for (const auto& put : elements.puts) {
    collection.next_number = std::max(collection.next_number, put.number + 1);
  }
  AddElements(std::move(change), entry.changes);
}

// What is counted stays apart from the value, so that increments elsewhere are not lost; but for a
// value that the block has put itself.
void KeyView::Add(Entry& entry, int64_t delta, int64_t now_ms) {
  const int64_t sum = (entry.value ? IntegerOrZero(entry.value->bytes) : 0) + delta;
  const cluster::ExpireAt expire_at = entry.value ? entry.value->expire_at : cluster::kNoExpiry;
  if (entry.changes.size() == 1 && entry.changes[0].kind() == Change::Kind::kPut) {
    return Put(entry, std::to_string(sum), expire_at, entry.changes[0].type(), now_ms);
  }
  entry.bytes = std::to_string(sum);
  entry.value =
      cluster::Value{.bytes = entry.bytes, .expire_at = expire_at, .written_at_ms = now_ms};
  // Two that are each within the bounds of an integer may not be so together: then both stay.
  const auto last = std::ranges::find(entry.changes.rbegin(), entry.changes.rend(),
                                      Change::Kind::kAdd, &Change::kind);
  int64_t together = 0;
  if (last == entry.changes.rend() || __builtin_add_overflow(last->delta(), delta, &together)) {
    entry.changes.push_back(Change::Add(delta));
  } else {
    *last = Change::Add(together);
  }
}

std::vector<cluster::KeyRef> KeyView::keys() const {
  std::vector<cluster::KeyRef> keys;
  keys.reserve(in_order_.size());
  for (const auto* const each : in_order_) keys.push_back({each->first.first, each->first.second});
  return keys;
}

std::vector<KeyView::Changed> KeyView::changes() const {
  std::vector<Changed> changed;
  changed.reserve(in_order_.size());
  for (const auto* const each : in_order_) {
    const auto& [key, entry] = *each;
    if (entry.collection != nullptr) {
      if (const auto grown = std::move(entry.collection->grown))
        AddElements(Change::Elements(grown->TakeChange()), entry.changes);
      // During a pause the collection may have expired, or become large.
      if (paused_with_ == 0 && !entry.seen) JoinExpiry(entry.changes);
    }
    const bool has_paged = entry.paged != nullptr && entry.paged->has_changes();
    if (entry.changes.empty() && !has_paged) continue;
    if (has_paged && entry.with_paged.empty()) {
      entry.with_paged.push_back(Change::Elements(entry.paged->TakeChange()));
      // Any other change would have replaced the collection.
      if (!entry.changes.empty())
        entry.with_paged.push_back(Change::Expire(entry.value->expire_at));
    }
    // A sparse put owns its table, so it is made once, and not for each splice.
    if (entry.value && entry.value->is_sparse && entry.changes[0].kind() == Change::Kind::kPut)
      entry.changes[0] = Change::PutSparse(entry.bytes, entry.value->expire_at);
    changed.push_back({.ref = {key.first, key.second},
                       .changes = has_paged ? entry.with_paged : entry.changes,
                       .seen = entry.seen ? &*entry.seen : nullptr});
  }
  return changed;
}

void KeyView::Clear() {
  entries_.clear();
  in_order_.clear();
  notices_.clear();
  paused_with_ = 0;
  has_changes_ = false;
  spoiled_by_.clear();
  loaded_.Trim();
}

}  // namespace cartwheel::server
