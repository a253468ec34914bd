#include "cluster/replica/doubts.h"

#include <algorithm>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/record/record_checksum.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr std::string_view kDoubtsKey = "doubts";
constexpr size_t kMostSpares = 64;

void AppendDoubt(const Doubt& doubt, std::string& out) {
  ByteWriter writer(out);
  writer.U8(doubt.database).Bytes(doubt.key).Varint(doubt.term).U8(doubt.is_of_block ? 1 : 0);
  writer.Varint(doubt.dots.size());
  for (const Dot dot : doubt.dots) writer.Name(dot.actor).Varint(dot.number);
  writer.Varint(doubt.pages.size());
  for (const PageRange range : doubt.pages) writer.U64(range.first).U64(range.last);
}

Doubt TakeDoubt(ByteReader& in) {
  Doubt doubt{.database = in.U8(),
              .key = std::string(in.Bytes()),
              .term = in.Varint(),
              .is_of_block = in.Flag(),
              .is_overdue = true};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    doubt.dots.push_back({in.Name<ActorId>(), in.Varint()});
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    doubt.pages.push_back({in.U64(), in.U64()});
  in.Require(!doubt.dots.empty() && doubt.database < kMaxDatabases && doubt.term != kNoTerm &&
             doubt.term <= kMaxTerm);
  return doubt;
}

}  // namespace

bool Doubts::Load() {
  const auto stored = engine_.Get(storage::Keyspace::kMeta, kDoubtsKey);
  if (!stored || IsPlanted(Mutation::kForgetsDoubts)) return true;
  ByteReader sealed(*stored);
  const std::string_view covered = sealed.Take(stored->size() - kChecksumBytes);
  sealed.Require(sealed.Little<kChecksumBytes>() == RecordChecksum(kDoubtsKey, covered));
  ByteReader in(covered);
  while (sealed.ok() && !in.empty()) {
    Doubt doubt = TakeDoubt(in);
    doubt.id = ++loaded_;
    if (in.ok()) open_[PartitionOfKey(doubt.key)].push_back(std::move(doubt));
  }
  is_due_ = !sealed.ok() || !in.ok();
  return !is_due_;
}

void Doubts::Add(Partition partition, Doubt doubt) {
  if (!spares_.empty() && !open_.contains(partition)) {
    spares_.back().key() = partition;
    open_.insert(std::move(spares_.back()));
    spares_.pop_back();
  }
  open_[partition].push_back(std::move(doubt));
  is_due_ = true;
}

void Doubts::Remove(Partition partition, uint64_t id) {
  const auto found = open_.find(partition);
  if (found == open_.end()) return;
  OfPartition& doubts = found->second;
  const auto at = std::ranges::lower_bound(doubts, id, {}, &Doubt::id);
  if (at == doubts.end() || at->id != id) return;
  doubts.erase(at);
  has_stale_ = true;
  if (!doubts.empty()) return;
  spares_.size() < kMostSpares ? spares_.push_back(open_.extract(found)) : void(open_.erase(found));
}

Doubt* Doubts::Find(Partition partition, uint64_t id) {
  const auto found = open_.find(partition);
  if (found == open_.end()) return nullptr;
  const auto at = std::ranges::lower_bound(found->second, id, {}, &Doubt::id);
  return at == found->second.end() || at->id != id ? nullptr : &*at;
}

const Doubt* Doubts::LastOf(Partition partition) const {
  const auto found = open_.find(partition);
  return found == open_.end() ? nullptr : &found->second.back();
}

const Doubt* Doubts::LastOf(Partition partition, const KeyRef& ref) const {
  const auto found = open_.find(partition);
  if (found == open_.end()) return nullptr;
  const auto last = std::find_if(found->second.rbegin(), found->second.rend(),
                                 [&ref](const Doubt& each) { return each.ref() == ref; });
  return last == found->second.rend() ? nullptr : &*last;
}

// An overdue doubt makes the earlier ones of its partition overdue too, so the oldest one tells.
bool Doubts::IsOverdue(Partition partition) const {
  const auto found = open_.find(partition);
  return found != open_.end() && found->second.front().is_overdue;
}

bool Doubts::IsOverdue(Partition partition, const KeyRef& ref) const {
  return IsOverdue(partition) && LastOf(partition, ref) != nullptr;
}

bool Doubts::HaveEnded(Partition partition, uint64_t id) const {
  const auto found = open_.find(partition);
  return found == open_.end() || found->second.front().id > id;
}

// A full disk takes them, since GETDEL and pops make room.
void Doubts::Stage() {
  if (!is_due_) return;
  if (open_.empty()) return engine_.Delete(storage::Keyspace::kMeta, kDoubtsKey);
  bytes_.clear();
  for (const auto& [partition, doubts] : open_) {
    for (const Doubt& doubt : doubts) AppendDoubt(doubt, bytes_);
  }
  ByteWriter(bytes_).Little<kChecksumBytes>(RecordChecksum(kDoubtsKey, bytes_));
  engine_.PutRemains(storage::Keyspace::kMeta, kDoubtsKey, bytes_);
}

}  // namespace cartwheel::cluster
