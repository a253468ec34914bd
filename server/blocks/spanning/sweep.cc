#include "server/blocks/spanning/sweep.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <string>
#include <utility>

#include "cluster/base/stored_name.h"
#include "cluster/record/block_record.h"
#include "cluster/wire/change_codec.h"
#include "server/text/text.h"

namespace cartwheel::server {

SweepStep::Progress SweepStep::Add(std::string_view intent_name) {
  const cluster::KeyRef record{0, intent_name};
  const auto name = cluster::BlockRecordName::Decode(intent_name);
  const auto stored = replica_.Read(record, now_ms_).value_or(std::nullopt);
  auto intent = stored ? DecodeIntent(writes_.Keep(std::string(stored->bytes))) : std::nullopt;
  auto sweep = intent ? DecodeSweep(intent->changes) : std::nullopt;
  if (!sweep || !name || cluster::FlushedBy(name->ref.key).none()) return Progress::kDamaged;
  // A key is written only once if its deletion and its parcel are in one step.
  if (sweep->refill.load != 0 && 2 * looked_at_ > kMostKeys) return Progress::kGoesOn;
  if (AddDeletions(name->ref.key, *sweep) &&
      AddParcel(cluster::PartitionOfKey(intent_name), sweep->refill)) {
    writes_.Add(record, cluster::Change::Delete());
    return Progress::kEnded;
  }
  intent->changes = writes_.Keep(EncodeSweep(*sweep));
  writes_.Add(record, cluster::Change::PutOwned(EncodeIntent(*intent), cluster::kNoExpiry));
  return Progress::kGoesOn;
}

// Expired keys go too, since an owner with a slower clock would still show them.
bool SweepStep::AddDeletions(std::string_view flush_key, Sweep& sweep) {
  Refill& refill = sweep.refill;
  if (refill.has_deleted || refill.keeps_present) return true;
  const cluster::DatabaseSet databases = cluster::FlushedBy(flush_key);
  const cluster::ScanPlace places = cluster::kEndPlace / cluster::kPartitions;
  const cluster::ScanPlace first = cluster::PartitionOfKey(flush_key) * places;
  for (; sweep.database < cluster::kMaxDatabases; ++sweep.database, sweep.from = 0) {
    if (!databases[sweep.database]) continue;
    for (sweep.from = std::max(sweep.from, first); sweep.from < first + places;) {
      if (is_full()) return false;
      const size_t wanted = kMostKeys - looked_at_;
      cluster::KeyPage page =
          replica_.List(sweep.database, sweep.from, first + places, wanted, /*now_ms=*/0);
      sweep.from = page.next;
      // A page that ends early has passed many records that show nothing, or is full.
      looked_at_ += page.next < first + places ? wanted : page.keys.size();
      for (std::string& name : page.keys) {
        bytes_ += name.size();
        if (refill.pattern != "*" && !GlobMatch(refill.pattern, cluster::ClientNameOf(name)))
          continue;
        StoredKey key(sweep.database, std::move(name));
        if (!std::ranges::binary_search(sweep.spared, key)) deleted_.push_back(std::move(key));
      }
    }
  }
  sweep.database = 0;
  refill.has_deleted = true;
  return true;
}

// A step has one parcel of a partition at most, since the next one may go on with the same key.
bool SweepStep::AddParcel(cluster::Partition partition, Refill& refill) {
  if (refill.load == 0) return true;
  const std::string_view name =
      writes_.Keep(cluster::ParcelName(refill.load, partition, refill.parcel));
  const auto parcel = replica_.Read({0, name}, now_ms_);
  if (parcel && !*parcel) return true;
  if (bytes_ >= kMostBytes || (!have_disks_room_ && !deleted_.empty())) return false;
  if (!parcel || !AddKeys(writes_.Keep(std::string((*parcel)->bytes)), refill)) {
    damaged_parcels_.emplace_back(0, name);
    refill.skips_key = true;
  }
  writes_.Add({0, name}, cluster::Change::Delete());
  const std::string next_name = cluster::ParcelName(refill.load, partition, ++refill.parcel);
  const auto next = replica_.Read({0, next_name}, now_ms_);
  return next && !*next;
}

// Returns false if the parcel is ill-formed.
bool SweepStep::AddKeys(std::string_view parcel, Refill& refill) {
  bytes_ += parcel.size();
  cluster::ByteReader in(parcel);
  while (const auto slice = TakeKeySlice(in)) {
    ++looked_at_;
    if (slice->is_first) {
      const auto present = refill.keeps_present ? replica_.Read(slice->ref, now_ms_) : std::nullopt;
      refill.skips_key = !present || *present;
    }
    if (refill.skips_key) continue;
    auto changes = cluster::DecodeChanges(slice->changes);
    if (!changes) return false;
    writes_.Add(slice->ref, *std::move(changes), nullptr);
  }
  return in.ok();
}

// The first slice of a key replaces all that the key had.
std::span<const KeyView::Changed> SweepStep::Finish() {
  boost::unordered_flat_set<cluster::KeyRef, KeyHash> written(writes_.all().size());
  for (const KeyView::Changed& each : writes_.all()) written.insert(each.ref);
  for (const StoredKey& key : deleted_) {
    if (!written.contains(RefOf(key))) writes_.Add(RefOf(key), cluster::Change::Delete());
  }
  return writes_.all();
}

std::vector<StoredKey> SweepStep::DamagedKeys() const {
  std::vector<StoredKey> damaged;
  for (const StoredKey& key : deleted_) {
    if (replica_.IsDamaged(RefOf(key))) damaged.push_back(key);
  }
  return damaged;
}

}  // namespace cartwheel::server
