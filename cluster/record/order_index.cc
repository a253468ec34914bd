#include "cluster/record/order_index.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <span>

#include "cluster/base/encoding.h"
#include "cluster/base/varint.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kLeafBytes = 640;
constexpr size_t kLeafStep = 64;    // a leaf's memory grows in steps of this size, one cache line
constexpr size_t kBesideLeaf = 56;  // about how many bytes a group needs for each of its leaves
constexpr size_t kLeavesInGroup = 128;

Scored TakeScored(const std::vector<char>& leaf, size_t& offset) {
  const char* const at = leaf.data() + offset;
  uint64_t length = static_cast<uint8_t>(at[8]);
  const char* const name =
      length < 0x80 ? at + 9 : TakeVarint(at + 8, leaf.data() + leaf.size(), length);
  offset = static_cast<size_t>(name - leaf.data()) + length;
  return {LoadLittle<8>(at), {name, length}};
}

Scored FirstIn(const std::vector<char>& leaf) {
  size_t offset = 0;
  return TakeScored(leaf, offset);
}

// Returns the index of the last leaf or group whose first member is at most `member`, or 0 if there
// is none. `firsts` has the order of each first member. If that equals the order of `member`, the
// names decide, and `leaf_at(i)` returns the leaf that begins with first member number i.
template <typename LeafAt>
size_t LastUpTo(std::span<const ItemOrder> firsts, const Scored& member, const LeafAt& leaf_at) {
  size_t index = 0;
  for (size_t left = firsts.size(); left > 1; left -= left / 2) {
    const size_t middle = index + left / 2;
    bool is_before = firsts[middle] < member.order;
    if (firsts[middle] == member.order) [[unlikely]]
      is_before = FirstIn(leaf_at(middle)) <= member;
    index = is_before ? middle : index;
  }
  return index;
}

template <typename T>
auto Nth(std::vector<T>& all, size_t index) {
  return all.begin() + static_cast<ptrdiff_t>(index);
}

template <typename T>
std::vector<T> TakeUpperHalf(std::vector<T>& all) {
  std::vector<T> upper(std::make_move_iterator(Nth(all, all.size() / 2)),
                       std::make_move_iterator(all.end()));
  all.resize(all.size() / 2);
  return upper;
}

}  // namespace

OrderIndex::Spot OrderIndex::Find(const Scored& member) const {
  Spot spot;
  spot.group =
      LastUpTo(firsts_, member, [this](size_t i) -> const Leaf& { return groups_[i].leaves[0]; });
  const Group& group = groups_[spot.group];
  spot.leaf =
      LastUpTo(group.firsts, member, [&group](size_t i) -> const Leaf& { return group.leaves[i]; });
  const Leaf& leaf = group.leaves[spot.leaf];
  for (size_t at = 0; at < std::min(leaf.size(), kLeafBytes); at += kLeafStep)
    __builtin_prefetch(&leaf[at]);
  for (size_t next = 0; next < leaf.size(); spot.offset = next, ++spot.before) {
    const auto order = TakeScored(leaf, next) <=> member;
    spot.is_there = order == 0;
    if (order >= 0) break;
  }
  return spot;
}

uint64_t OrderIndex::CountBefore(const Scored& member) const {
  if (size_ == 0) return 0;
  const Spot spot = Find(member);
  const auto counts = std::span(groups_[spot.group].counts).first(spot.leaf);
  return sums_.Before(spot.group) + std::reduce(counts.begin(), counts.end(), spot.before);
}

void OrderIndex::Range(uint64_t first, uint64_t count,
                       const std::function<void(const Scored&)>& each) const {
  if (first >= size_ || count == 0) return;
  for (const Group& group : std::span(groups_).subspan(sums_.Find(first))) {
    size_t index = 0;
    for (; first >= group.counts[index]; ++index) first -= group.counts[index];
    for (const Leaf& leaf : std::span(group.leaves).subspan(index)) {
      size_t offset = 0;
      for (; first > 0; --first) TakeScored(leaf, offset);
      while (offset < leaf.size()) {
        each(TakeScored(leaf, offset));
        if (--count == 0) return;
      }
    }
  }
}

Scored OrderIndex::At(uint64_t rank) const {
  Scored found;
  Range(rank, 1, [&found](const Scored& member) { found = member; });
  return found;
}

void OrderIndex::Insert(const Scored& member) {
  if (groups_.empty()) {
    groups_.push_back({.firsts = {0}, .counts = {0}, .leaves = std::vector<Leaf>(1)});
    firsts_.push_back(0);
    sums_.Insert(0, 0);
    memory_ += kBesideLeaf;
  }
  const Spot spot = Find(member);
  Group& group = groups_[spot.group];
  Leaf& leaf = group.leaves[spot.leaf];
  char head[8 + kMaxVarintBytes];
  StoreLittle<8>(member.order, head);
  const std::string_view frame(head, PutVarint(member.name.size(), head + 8));
  const size_t bytes = frame.size() + member.name.size();
  if (leaf.size() + bytes > leaf.capacity()) Fit(leaf, leaf.size() + bytes);
  const auto at = leaf.insert(Nth(leaf, spot.offset), bytes, '\0');
  PutBytes(member.name, PutBytes(frame, &*at));
  ++group.counts[spot.leaf];
  sums_.Add(spot.group, 1);
  ++size_;
  NoteFirst(spot);
  if (leaf.size() > kLeafBytes && group.counts[spot.leaf] > 1) SplitLeaf(spot);
}

bool OrderIndex::Erase(const Scored& member) {
  const Spot spot = size_ == 0 ? Spot{} : Find(member);
  if (!spot.is_there) return false;
  Group& group = groups_[spot.group];
  Leaf& leaf = group.leaves[spot.leaf];
  size_t end = spot.offset;
  TakeScored(leaf, end);
  leaf.erase(Nth(leaf, spot.offset), Nth(leaf, end));
  if (leaf.empty() || leaf.capacity() > 2 * (leaf.size() + kLeafStep)) Fit(leaf, leaf.size());
  sums_.Add(spot.group, UINT64_MAX);
  --size_;
  --group.counts[spot.leaf] == 0 ? EraseLeaf(spot) : NoteFirst(spot);
  return true;
}

void OrderIndex::NoteFirst(const Spot& spot) {
  if (spot.offset != 0) return;
  Group& group = groups_[spot.group];
  group.firsts[spot.leaf] = FirstIn(group.leaves[spot.leaf]).order;
  firsts_[spot.group] = group.firsts[0];
}

void OrderIndex::Fit(Leaf& leaf, size_t bytes) {
  Leaf fitted;
  fitted.reserve((bytes + kLeafStep - 1) / kLeafStep * kLeafStep);
  fitted.assign(leaf.begin(), leaf.end());
  memory_ += fitted.capacity() - leaf.capacity();
  leaf = std::move(fitted);
}

void OrderIndex::SplitLeaf(const Spot& spot) {
  Group& group = groups_[spot.group];
  Leaf& lower = group.leaves[spot.leaf];
  const uint32_t moved = group.counts[spot.leaf] / 2;
  group.counts[spot.leaf] -= moved;
  size_t offset = 0;
  for (uint32_t i = 0; i < group.counts[spot.leaf]; ++i) TakeScored(lower, offset);
  Leaf upper;
  Fit(upper, lower.size() - offset);
  upper.assign(Nth(lower, offset), lower.end());
  lower.resize(offset);
  Fit(lower, offset);
  memory_ += kBesideLeaf;
  group.firsts.insert(Nth(group.firsts, spot.leaf + 1), FirstIn(upper).order);
  group.counts.insert(Nth(group.counts, spot.leaf + 1), moved);
  group.leaves.insert(Nth(group.leaves, spot.leaf + 1), std::move(upper));
  if (group.leaves.size() == kLeavesInGroup) SplitGroup(spot.group);
}

void OrderIndex::SplitGroup(size_t index) {
  Group& lower = groups_[index];
  Group upper{.firsts = TakeUpperHalf(lower.firsts),
              .counts = TakeUpperHalf(lower.counts),
              .leaves = TakeUpperHalf(lower.leaves)};
  const uint64_t moved = std::reduce(upper.counts.begin(), upper.counts.end());
  sums_.Add(index, 0 - moved);
  sums_.Insert(index + 1, moved);
  firsts_.insert(Nth(firsts_, index + 1), upper.firsts[0]);
  groups_.insert(Nth(groups_, index + 1), std::move(upper));
}

void OrderIndex::EraseLeaf(const Spot& spot) {
  Group& group = groups_[spot.group];
  memory_ -= kBesideLeaf;
  group.firsts.erase(Nth(group.firsts, spot.leaf));
  group.counts.erase(Nth(group.counts, spot.leaf));
  group.leaves.erase(Nth(group.leaves, spot.leaf));
  if (!group.leaves.empty()) {
    firsts_[spot.group] = group.firsts[0];
    return;
  }
  firsts_.erase(Nth(firsts_, spot.group));
  groups_.erase(Nth(groups_, spot.group));
  sums_.Erase(spot.group);
}

bool OrderIndex::FreeSome() {
  constexpr size_t kGroups = 16;
  groups_.resize(groups_.size() - std::min(groups_.size(), kGroups));
  return !groups_.empty();
}

}  // namespace cartwheel::cluster
