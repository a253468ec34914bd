#include "cluster/record/merkle_tree.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <numeric>

#include <xxhash.h>

#include "cluster/base/slot.h"
#include "cluster/record/packed_elements.h"
#include "cluster/record/pages.h"
#include "cluster/record/plain_key.h"
#include "cluster/record/store_key.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

// A KeyId has the slot in its highest bits, the database in its lowest, and the hash in between.
constexpr int kSlotBits = 4;
constexpr int kDatabaseBits = 4;
constexpr int kHashBitsLeftOut = kSlotBits + kDatabaseBits;

// Hashes one dot or one counter entry by itself. The callers combine these hashes with XOR, so a
// record's digest does not depend on the order of its dots and entries.
uint64_t HashOfFields(uint64_t seed, std::initializer_list<uint64_t> fields) {
  return XXH3_64bits_withSeed(fields.begin(), fields.size() * sizeof(uint64_t), seed);
}

uint64_t Sum(std::span<const uint64_t> digests) {
  return std::accumulate(digests.begin(), digests.end(), uint64_t{0}, std::bit_xor<>());
}

}  // namespace

static_assert(kSlotsPerPartition == 1 << kSlotBits && kMaxDatabases == 1 << kDatabaseBits);

KeyId KeyIdOf(std::string_view store_key) {
  const StoreKeyParts parts = *DecodeStoreKey(store_key);
  const uint64_t slot = parts.slot % kSlotsPerPartition;
  return slot << (64 - kSlotBits) | parts.hash >> kHashBitsLeftOut << kDatabaseBits |
         parts.database;
}

std::string FirstStoreKeyOf(Partition partition, KeyId id, bool of_page) {
  const auto slot =
      static_cast<Slot>(uint64_t{partition} * kSlotsPerPartition + (id >> (64 - kSlotBits)));
  const auto database = static_cast<Database>(id % kMaxDatabases);
  return StoreKeyPrefix(slot, of_page ? PagesOf(database) : database,
                        id >> kDatabaseBits << kHashBitsLeftOut);
}

uint64_t DigestOfLive(Dot element) {
  constexpr uint64_t kOfVersion = 1;
  return HashOfFields(kOfVersion, {static_cast<uint64_t>(element.actor), element.number});
}

[[gnu::flatten]] std::optional<uint64_t> DigestOfLive(const PackedElements& packed) {
  uint64_t live = 0;
  PackedWalk walk(packed);
  while (walk.Next()) live ^= DigestOfLive(walk.ReadDot());
  if (walk.is_damaged()) return std::nullopt;
  if (packed.expiry_bytes.empty()) return live;
  Elements expiries;
  if (!UnpackExpiries(packed, expiries)) return std::nullopt;
  for (const Element& expiry : expiries) live ^= DigestOfLive(expiry.dot);
  return live;
}

static uint64_t DigestOfLive(const Counter::Entry& entry) {
  constexpr uint64_t kOfCount = 2;
  if (!entry.IsLive()) return 0;
  return HashOfFields(kOfCount, {static_cast<uint64_t>(entry.first.actor), entry.first.number,
                                 entry.total.number, entry.reset.number});
}

uint64_t DigestOfLive(const Container& container) {
  uint64_t live = 0;
  for (const Version& version : container.versions) live ^= DigestOfLive(version.dot);
  for (const Element& element : container.elements) live ^= DigestOfLive(element.dot);
  const auto add_counts = [&live](const Counter& counter) {
    for (const Counter::Entry& entry : counter.entries()) live ^= DigestOfLive(entry);
  };
  add_counts(container.counter);
  for (const ElementCounter& each : container.element_counters) add_counts(each.counter);
  return live;
}

uint64_t DigestOfItems(const Container& container) {
  constexpr uint64_t kOfReset = 3;
  uint64_t digest = DigestOfLive(container);
  for (const ElementCounter& each : container.element_counters) {
    for (const Counter::Entry& entry : each.counter.entries()) {
      if (entry.reset.number == 0) continue;
      digest ^=
          HashOfFields(kOfReset, {static_cast<uint64_t>(entry.first.actor), entry.first.number,
                                  entry.reset.number, static_cast<uint64_t>(entry.reset_by.actor),
                                  entry.reset_by.number});
    }
  }
  return digest;
}

RecordDigest DigestOfRecord(std::string_view store_key, const Container& container) {
  if (container.IsDeleted() && !HasDrafts(container)) return 0;
  uint64_t live = DigestOfLive(container);
  if (const OptionalPaging& paging = container.paging)
    live ^= XXH3_64bits(paging->cleared.data(), paging->cleared.size());
  return DigestOfRecord(store_key, live);
}

RecordDigest DigestOfRecord(std::string_view store_key, const PlainKey& key) {
  if (key.IsDeleted()) return 0;
  return DigestOfRecord(store_key, (key.version ? DigestOfLive(key.version->dot) : 0) ^
                                       (key.count ? DigestOfLive(*key.count) : 0));
}

RecordDigest DigestOfRecord(std::string_view store_key, uint64_t live) {
  return HashOfFields(KeyIdOf(store_key), {live});
}

uint32_t LeavesFor(uint64_t keys) {
  constexpr uint64_t kKeysPerLeaf = 8;
  const uint64_t leaves = std::bit_ceil(std::max<uint64_t>(keys / kKeysPerLeaf, 1));
  return static_cast<uint32_t>(std::clamp<uint64_t>(leaves, kFewestLeaves, kMostLeaves));
}

uint64_t MerkleTree::Root() const {
  return Sum(leaves_);
}

MerkleTree MerkleTree::Folded(uint32_t leaves) const {
  storage::Check(leaves != 0 && this->leaves() % leaves == 0, "a tree folds to a part of itself");
  const uint32_t width = this->leaves() / leaves;
  MerkleTree folded(leaves);
  for (uint32_t i = 0; i < this->leaves(); ++i) folded.leaves_[i / width] ^= leaves_[i];
  return folded;
}

std::vector<uint64_t> MerkleTree::Branches() const {
  std::vector<uint64_t> branches;
  branches.reserve(leaves() / kLeavesPerBranch + 1);
  for (uint32_t i = 0; i * kLeavesPerBranch < leaves(); ++i) branches.push_back(Sum(LeavesOf(i)));
  return branches;
}

std::span<const uint64_t> MerkleTree::LeavesOf(uint32_t branch) const {
  const size_t begin = std::min<size_t>(size_t{branch} * kLeavesPerBranch, leaves_.size());
  return std::span(leaves_).subspan(begin,
                                    std::min<size_t>(kLeavesPerBranch, leaves_.size() - begin));
}

}  // namespace cartwheel::cluster
