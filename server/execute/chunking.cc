#include "server/execute/chunking.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "cluster/record/string_bytes.h"
#include "cluster/replica/paged_collection.h"
#include "server/execute/stored_items.h"

namespace cartwheel::server {

// A value of this length is always plain. A longer plain string could become sparse.
uint64_t Chunking::LongestShort() const {
  return std::min<uint64_t>(16 * store_.pages().page_bytes(), 16 << 10);
}

// Concurrent changes of a string's chunks would merge to a string that no client has written. The
// chunks of a filter unite.
uint64_t Chunking::LongestPlain(cluster::Type type, Concurrency concurrency) const {
  constexpr uint64_t kMost = 4 << 20;  // a copy of it holds up other clients for a few milliseconds
  const bool may_tear = type == cluster::Type::kString && concurrency == Concurrency::kAny;
  if (may_tear || !store_.are_members_exact()) return UINT64_MAX;
  // Backups, other regions, hints and more than three owners all get a plain value whole.
  if (concurrency != Concurrency::kNone || !config_.backup.empty() || config_.dyn_n > 3)
    return LongestShort();
  const uint64_t page_bytes = store_.pages().page_bytes();
  return std::clamp(4 * page_bytes * page_bytes, LongestShort(), kMost);
}

// Each change earns credit. An atomic block pays with its first change of the key.
bool Chunking::StaysPlain(const Key& key, const cluster::Splices& splices, uint64_t longest_plain,
                          int64_t now_us) {
  constexpr uint64_t kCreditForChange = 4 << 10;
  constexpr uint64_t kMostCredit = 256 << 20;
  const cluster::Value& before = key.before;
  const uint64_t length = std::max(cluster::LengthOf(before), splices.end());
  if (length <= LongestShort() || longest_plain == UINT64_MAX) return true;
  const uint64_t unstored = before.unstored == nullptr ? 0 : before.unstored->bytes();
  if (length > longest_plain || before.is_sparse ||
      cluster::LeavesWideGap(before.bytes.size() + unstored, splices))
    return false;
  credit_ = std::min(credit_ + kCreditForChange, kMostCredit);
  if (before.unstored != nullptr) return true;
  cluster::EncodeStoreKey(key.ref, store_key_);
  // The value goes into the log, and with the next flush into the data file.
  return !store_.engine().SplicesWhole(storage::Keyspace::kData, store_key_) ||
         PaysFor(2 * before.bytes.size(), now_us);
}

// The free credit comes back in about the time between two flushes of an idle node.
bool Chunking::PaysFor(uint64_t bytes, int64_t now_us) {
  constexpr int64_t kUsForByte = 50;
  const auto free = static_cast<uint64_t>(
      std::max<int64_t>(now_us - std::exchange(paid_at_us_, now_us), 0) / kUsForByte);
  credit_ = std::max(credit_, std::min(credit_ + free, kFreeCredit));
  if (credit_ < bytes) return false;
  credit_ -= bytes;
  return true;
}

void Chunking::ChooseForm(const Key& key, uint64_t longest_plain, int64_t now_us,
                          cluster::Change& change) {
  const cluster::Splices& splices = change.splices();
  const auto writer = [&] { return store_.vnodes().ActorOf(cluster::PartitionOfKey(key.ref.key)); };
  if (key.chunks == nullptr) {
    if (StaysPlain(key, splices, longest_plain, now_us)) return;
    change = cluster::Change::Elements(cluster::ChunkedValue::Of(key.before, splices, writer()));
  } else if (longest_plain != UINT64_MAX) {
    key.chunks->Splice(splices, writer());
    change = {};
  } else {
    cluster::Value after = key.before;
    after.unstored = &splices;
    change = cluster::AsPut(after);
  }
}

// The version has the dot of the latest chunk. It is shown behind the versions of the root.
std::optional<cluster::Container> AsOneRecord(cluster::Replica& store, const cluster::Loaded& root,
                                              std::string* bytes) {
  cluster::LargeCollection& large = *store.LargeOf(root);
  cluster::Container one = root.container();
  cluster::Version version{.dot = {},
                           .value_dot = {},
                           .hlc = {},
                           .type = cluster::ShownType(large.type),
                           .expire_at = cluster::ExpiryOfCollection(one),
                           .bytes = {}};
  cluster::StoredRecord page;
  for (const auto* entry = large.directory.From(cluster::kFirstPlace); entry != nullptr;
       entry = large.directory.Behind(entry->range)) {
    store.pages().LoadShown(large, entry->range, page);
    store.records().Unpack(page);
    if (page.state != cluster::StoredRecord::State::kSound) return std::nullopt;
    for (const cluster::Element& each : page.container.elements) {
      if (std::tie(each.hlc, each.dot) > std::tie(version.hlc, version.dot))
        std::tie(version.hlc, version.dot) = std::tie(each.hlc, each.dot);
    }
  }
  version.value_dot = version.dot;
  for (const cluster::Version& hiding : one.versions)
    version.hlc.bits = std::min(version.hlc.bits, hiding.hlc.bits - 1);
  if (bytes != nullptr) {
    cluster::PagedCollection chunks(store.pages(), store.page_work(), large);
    version.bytes = *bytes = cluster::WholeBytesOf(chunks);
    if (chunks.is_damaged()) return std::nullopt;
  }
  one.paging.reset();
  one.elements.clear();
  one.context.Join(ContextOfItems(store, large));
  one.versions.insert(
      std::ranges::upper_bound(one.versions, version.dot, {}, &cluster::Version::dot), version);
  return one;
}

}  // namespace cartwheel::server
