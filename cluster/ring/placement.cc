#include "cluster/ring/placement.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <ranges>
#include <tuple>
#include <utility>

#include "cluster/base/rendezvous.h"
#include "cluster/ring/region_filter.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

// Shares are fixed-point numbers, so that every machine computes the same. kOne is one partition.
using Fixed = uint64_t;
constexpr int kFractionBits = 24;
constexpr Fixed kOne = Fixed{1} << kFractionBits;
constexpr Fixed kFraction = kOne - 1;

// The position of a member in the list of members, which is sorted by id.
using Index = size_t;

struct Bucket {
  Fixed cap;
  uint64_t weight;
  Fixed share = 0;
};

// Divides `total` among the buckets in proportion to their weights. A bucket gets at most its cap,
// and the excess goes to the other buckets.
void WaterFill(std::vector<Bucket>& buckets, Fixed total) {
  std::vector<Bucket*> active;
  uint64_t weights = 0;
  for (Bucket& bucket : buckets) {
    active.push_back(&bucket);
    weights += bucket.weight;
  }
  while (!active.empty()) {
    std::vector<Bucket*> below;
    Fixed left = total;
    uint64_t weights_left = weights;
    for (Bucket* bucket : active) {
      if (static_cast<__uint128_t>(total) * bucket->weight <
          static_cast<__uint128_t>(bucket->cap) * weights) {
        below.push_back(bucket);
        continue;
      }
      bucket->share = bucket->cap;
      left -= std::min(left, bucket->cap);
      weights_left -= bucket->weight;
    }
    if (below.size() == active.size()) {
      for (Bucket* bucket : active) {
        bucket->share =
            static_cast<Fixed>(static_cast<__uint128_t>(total) * bucket->weight / weights);
      }
      return;
    }
    active = std::move(below);
    total = left;
    weights = weights_left;
  }
}

// A zone or a machine.
struct Group {
  std::vector<size_t> parts;  // the machines of a zone, or the members of a machine
  uint64_t weight = 0;
  size_t most = 0;  // the most copies of one partition that it may hold

  Fixed cap() const { return most * kPartitions * kOne; }
};

// The numbers that a placement derives from the members: their groups and their fair shares.
struct Shape {
  size_t copies = 0;    // the number of copies of each partition
  size_t per_zone = 0;  // the most copies of a partition in one zone
  std::vector<Group> groups;
  std::vector<std::array<size_t, 2>> groups_of;  // the zone and the machine of each member
  std::vector<size_t> zones;
  std::vector<size_t> machines;
  std::vector<Fixed> shares;
};

void FindGroups(std::span<const Member> members, Shape& shape) {
  const auto add = [&shape](std::vector<size_t>& level) {
    shape.groups.emplace_back();
    return level.emplace_back(shape.groups.size() - 1);
  };
  std::map<std::string_view, size_t> zones;
  std::map<std::pair<size_t, std::string_view>, size_t> machines;
  for (Index i = 0; i < members.size(); ++i) {
    const Member& member = members[i];
    storage::Check(member.weight > 0 && member.weight <= kMaxWeight, "a weight is in its bounds");
    if (!zones.contains(member.zone)) zones[member.zone] = add(shape.zones);
    const size_t zone = zones[member.zone];
    const auto [machine, is_new] = machines.try_emplace({zone, member.machine});
    if (is_new || member.machine.empty()) {
      machine->second = add(shape.machines);
      shape.groups[zone].parts.push_back(machine->second);
    }
    shape.groups[machine->second].parts.push_back(i);
    shape.groups_of.push_back({zone, machine->second});
    for (const size_t group : shape.groups_of[i]) shape.groups[group].weight += member.weight;
  }
}

// Lowers `most` of the groups to the smallest common limit that leaves room for all copies.
// Returns that limit.
size_t LimitGroups(std::span<const size_t> groups, Shape& shape) {
  size_t limit = 0;
  for (size_t room = 0; room < shape.copies; ++limit) {
    for (const size_t group : groups) room += shape.groups[group].most > limit ? 1 : 0;
  }
  for (const size_t group : groups)
    shape.groups[group].most = std::min(shape.groups[group].most, limit);
  return limit;
}

void FindShares(std::span<const Member> members, Shape& shape) {
  const auto divide = [](Fixed total, std::span<const size_t> parts, const auto& bucket_of,
                         std::vector<Fixed>& shares) {
    std::vector<Bucket> buckets;
    buckets.reserve(parts.size());
    for (const size_t part : parts) buckets.push_back(bucket_of(part));
    WaterFill(buckets, total);
    for (size_t i = 0; i < parts.size(); ++i) shares[parts[i]] = buckets[i].share;
  };
  const std::vector<Group>& groups = shape.groups;
  const auto of_group = [&](size_t i) { return Bucket{groups[i].cap(), groups[i].weight}; };
  const auto of_member = [&](Index i) { return Bucket{kPartitions * kOne, members[i].weight}; };
  std::vector<Fixed> shares(groups.size());
  shape.shares.resize(members.size());
  divide(shape.copies * kPartitions * kOne, shape.zones, of_group, shares);
  for (const size_t i : shape.zones) divide(shares[i], groups[i].parts, of_group, shares);
  for (const size_t i : shape.machines) divide(shares[i], groups[i].parts, of_member, shape.shares);
}

Shape ShapeOf(std::span<const Member> members, size_t n) {
  Shape shape;
  shape.copies = std::min(n, members.size());
  FindGroups(members, shape);
  std::vector<Group>& groups = shape.groups;
  for (const size_t machine : shape.machines) groups[machine].most = groups[machine].parts.size();
  LimitGroups(shape.machines, shape);
  for (const size_t zone : shape.zones) {
    for (const size_t machine : groups[zone].parts) groups[zone].most += groups[machine].most;
  }
  shape.per_zone = LimitGroups(shape.zones, shape);
  FindShares(members, shape);
  return shape;
}

class Placer {
 public:
  Placer(const OwnerTable& before, std::span<const Member> sorted_members, size_t n)
      : members_(sorted_members),
        shape_(ShapeOf(sorted_members, n)),
        held_(members_.size()),
        holdings_(members_.size()),
        full_(shape_.groups.size()),
        preferred_(members_.size()) {
    for (Partition p = 0; p < kPartitions && before.copies > 0; ++p) {
      for (const NodeId node : std::span(before.nodes).subspan(p * before.copies, before.copies)) {
        if (const auto index = Find(node)) rows_[p].push_back(*index);
      }
    }
    for (Partition p = 0; p < kPartitions; ++p) {
      for (const Index index : rows_[p]) NoteChange(p, index);
    }
  }

  OwnerTable Run() {
    for (Partition p = 0; p < kPartitions; ++p) DropCrowded(p);
    SetQuotas();
    FillHoles();
    LevelOut();
    BalanceFirsts();
    OwnerTable table{.copies = shape_.copies, .nodes = {}};
    for (const auto& row : rows_) {
      for (const Index index : row) table.nodes.push_back(members_[index].node);
    }
    return table;
  }

 private:
  // A replica of `partition` goes from one member to another. If `from` is empty, `to` fills a
  // *hole*: a free position in a row that has too few owners.
  struct Move {
    Partition partition;
    std::optional<Index> from;
    Index to;
  };

  std::optional<Index> Find(NodeId node) const {
    const auto found = std::ranges::lower_bound(members_, node, {}, &Member::node);
    if (found == members_.end() || found->node != node) return std::nullopt;
    return static_cast<Index>(found - members_.begin());
  }
  uint64_t Hash(Partition p, Index index) const { return Rendezvous(p, members_[index].node); }
  size_t InGroup(Partition p, size_t group) const {
    size_t copies = 0;
    for (const Index index : rows_[p]) copies += std::ranges::count(shape_.groups_of[index], group);
    return copies;
  }
  bool IsCrowded(Partition p, Index index) const {
    return std::ranges::any_of(shape_.groups_of[index], [&](size_t group) {
      return InGroup(p, group) > shape_.groups[group].most;
    });
  }
  // Returns all partitions, in the order in which the member takes them: the largest Hash first.
  std::span<const Partition> PreferredBy(Index index) const {
    std::vector<Partition>& order = preferred_[index];
    if (!order.empty()) return order;
    std::array<std::pair<uint64_t, Partition>, kPartitions> ranked;
    for (Partition p = 0; p < kPartitions; ++p) ranked[p] = {~Hash(p, index), p};
    std::ranges::sort(ranked);
    for (const auto& [rank, p] : ranked) order.push_back(p);
    return order;
  }
  // Whether the member may become one more owner of the partition.
  bool MayHold(Partition p, Index index) const {
    const auto [zone, machine] = shape_.groups_of[index];
    return !holdings_[index][p] && !full_[zone][p] && !full_[machine][p];
  }
  bool HasDeficit(Index index) const { return held_[index] < quotas_[index]; }
  // How far the member is above its fair share, in units of Fixed. Negative if it is below.
  int64_t Surplus(Index index) const {
    return static_cast<int64_t>(held_[index] * kOne) - static_cast<int64_t>(shape_.shares[index]);
  }

  // Call it after the member has joined or left the partition's row.
  void NoteChange(Partition p, Index index) {
    holdings_[index].flip(p);
    holdings_[index][p] ? ++held_[index] : --held_[index];
    for (const size_t group : shape_.groups_of[index])
      full_[group][p] = InGroup(p, group) >= shape_.groups[group].most;
  }
  void Drop(Partition p, Index index) {
    std::erase(rows_[p], index);
    NoteChange(p, index);
  }
  // Removes owners while the partition has too many, in one group or altogether. Among the owners
  // whose removal would help, the one with the largest surplus is removed first.
  void DropCrowded(Partition p) {
    while (true) {
      const bool too_many = rows_[p].size() > shape_.copies;
      auto worst = rows_[p].end();
      for (auto at = rows_[p].begin(); at != rows_[p].end(); ++at) {
        if (!too_many && !IsCrowded(p, *at)) continue;
        if (worst == rows_[p].end() ||
            std::pair(Surplus(*worst), Hash(p, *worst)) < std::pair(Surplus(*at), Hash(p, *at))) {
          worst = at;
        }
      }
      if (worst == rows_[p].end()) return;
      Drop(p, *worst);
    }
  }

  // Sets each member's quota, the number of partitions that it is to hold: its share, rounded down.
  // The partitions that are left over go to one member each: first to members that already hold
  // more than their quota, then to those whose shares have the largest fractions.
  void SetQuotas() {
    std::vector<Fixed> of_group(shape_.groups.size());
    const auto is_full = [&](size_t group) {
      return of_group[group] >= shape_.groups[group].cap();
    };
    std::vector<Index> order;
    size_t left = shape_.copies * kPartitions;
    for (Index i = 0; i < members_.size(); ++i) {
      quotas_.push_back(shape_.shares[i] >> kFractionBits);
      for (const size_t group : shape_.groups_of[i]) of_group[group] += quotas_[i] * kOne;
      left -= quotas_[i];
      order.push_back(i);
    }
    std::ranges::sort(order, {}, [this](Index i) {
      return std::tuple(held_[i] <= quotas_[i], kFraction - (shape_.shares[i] & kFraction),
                        Mix(static_cast<uint64_t>(members_[i].node)));
    });
    for (const bool fractions_only : {true, false}) {
      for (const Index i : order) {
        const bool full =
            quotas_[i] >= kPartitions || std::ranges::any_of(shape_.groups_of[i], is_full);
        const bool has_more = (shape_.shares[i] >> kFractionBits) < quotas_[i];
        if (left == 0 || full || has_more) continue;
        if (fractions_only && (shape_.shares[i] & kFraction) == 0) continue;
        ++quotas_[i];
        for (const size_t group : shape_.groups_of[i]) of_group[group] += kOne;
        --left;
      }
    }
  }

  void Apply(const Move& move) {
    auto& row = rows_[move.partition];
    if (move.from) {
      *std::ranges::find(row, *move.from) = move.to;
      NoteChange(move.partition, *move.from);
    } else {
      row.push_back(move.to);
    }
    NoteChange(move.partition, move.to);
  }

  void FillHoles() {
    std::vector<Partition> holes;
    for (Partition p = 0; p < kPartitions; ++p) {
      for (size_t i = rows_[p].size(); i < shape_.copies; ++i) holes.push_back(p);
    }
    std::ranges::sort(holes, {}, [](Partition p) { return Mix(p); });
    for (const Partition p : holes) FillHole(p);
  }
  void FillHole(Partition p) {
    std::vector<Move> starts;
    for (Index i = 0; i < members_.size(); ++i) {
      if (MayHold(p, i)) starts.push_back({p, std::nullopt, i});
    }
    storage::Check(!starts.empty(), "a partition's zones have room for its copies");
    std::ranges::sort(starts, {}, [&](const Move& start) {
      return std::pair(!HasDeficit(start.to), ~Hash(p, start.to));
    });
    const auto path = PathToDeficit(starts);
    if (path.empty()) return Apply(starts.front());
    for (const Move& move : path) Apply(move);
  }

  void LevelOut() {
    for (bool progress = true; progress;) {
      progress = false;
      std::vector<Index> over;
      for (Index i = 0; i < members_.size(); ++i) {
        if (held_[i] > quotas_[i]) over.push_back(i);
      }
      std::ranges::sort(over, {},
                        [this](Index i) { return Mix(static_cast<uint64_t>(members_[i].node)); });
      for (const Index from : over) {
        while (held_[from] > quotas_[from] && GiveOne(from)) progress = true;
      }
    }
  }
  bool GiveOne(Index from) {
    if (const auto move = DirectMove(from)) {
      Apply(*move);
      return true;
    }
    const auto path = PathToDeficit(MovesFrom(from, std::vector<bool>(members_.size()), {}));
    for (const Move& move : path) Apply(move);
    return !path.empty();
  }

  // Returns a move of a partition from `from` to a member below its quota, or nullopt if there is
  // none. Of the members that may take a partition, the one furthest below its quota is chosen.
  std::optional<Move> DirectMove(Index from) const {
    std::vector<Index> lacking;
    for (Index i = 0; i < members_.size(); ++i) {
      if (HasDeficit(i)) lacking.push_back(i);
    }
    std::ranges::sort(lacking, {}, [this](Index i) {
      return std::pair(static_cast<int64_t>(held_[i]) - static_cast<int64_t>(quotas_[i]),
                       Mix(static_cast<uint64_t>(members_[i].node)));
    });
    for (const Index to : lacking) {
      if (const auto move = BestMove(from, to, {})) return move;
    }
    return std::nullopt;
  }
  // Returns a move of a partition from `from` to `to`, or nullopt if none is allowed. It skips the
  // partitions in `without`, whose moves are planned but not applied yet.
  std::optional<Move> BestMove(Index from, Index to, std::span<const Partition> without) const {
    PartitionSet movable = holdings_[from] & ~holdings_[to];
    for (const size_t group : shape_.groups_of[to]) {
      if (std::ranges::count(shape_.groups_of[from], group) == 0) movable &= ~full_[group];
    }
    for (const Partition p : without) movable.reset(p);
    if (movable.none()) return std::nullopt;
    const auto is_movable = [&movable](Partition p) { return movable.test(p); };
    return Move{*std::ranges::find_if(PreferredBy(to), is_movable), from, to};
  }
  // Returns one move to each member that is not `reached` and may take a partition of `from`.
  std::vector<Move> MovesFrom(Index from, const std::vector<bool>& reached,
                              std::span<const Partition> without) const {
    std::vector<Move> moves;
    for (Index to = 0; to < members_.size(); ++to) {
      if (reached[to] || to == from) continue;
      if (const auto move = BestMove(from, to, without)) moves.push_back(*move);
    }
    std::ranges::sort(moves, {}, [this](const Move& move) {
      return std::pair(
          static_cast<int64_t>(held_[move.to]) - static_cast<int64_t>(quotas_[move.to]),
          Hash(move.partition, move.to));
    });
    return moves;
  }

  // Returns the shortest chain of moves that begins with one of `starts` and ends at a member below
  // its quota. Each further move takes a partition from the member that has just got one. The
  // result is empty if there is no such chain.
  std::vector<Move> PathToDeficit(const std::vector<Move>& starts) const {
    struct Step {
      Move move;
      std::optional<Index> before;
    };
    std::vector<std::optional<Step>> steps(members_.size());
    std::vector<bool> reached(members_.size());
    std::deque<Index> queue;
    const auto reach = [&](const Move& move, std::optional<Index> before) {
      if (reached[move.to]) return;
      reached[move.to] = true;
      steps[move.to] = Step{move, before};
      queue.push_back(move.to);
    };
    for (const Move& start : starts) {
      if (start.from) reached[*start.from] = true;
      reach(start, std::nullopt);
    }
    for (; !queue.empty(); queue.pop_front()) {
      const Index at = queue.front();
      std::vector<Move> path;
      std::vector<Partition> moving;
      for (std::optional<Index> i = at; i; i = steps[*i]->before) {
        path.push_back(steps[*i]->move);
        moving.push_back(path.back().partition);
      }
      if (HasDeficit(at)) {
        std::ranges::reverse(path);
        return path;
      }
      for (const Move& move : MovesFrom(at, reached, moving)) reach(move, at);
    }
    return {};
  }

  // Reorders the owners within rows, so that each member is the first owner in a fair part of its
  // rows. A member that is first too often gives that position to another owner of the row. That
  // owner may do the same in another row, until a member is reached that is first too seldom.
  void BalanceFirsts() {
    std::vector<size_t> firsts(members_.size());
    for (const auto& row : rows_) ++firsts[row.front()];
    // In how many rows too many the member is first: firsts - held / copies. The value is
    // multiplied by `copies`, so that it is an integer.
    const auto surplus = [&](Index i) {
      return static_cast<int64_t>(firsts[i] * shape_.copies) - static_cast<int64_t>(held_[i]);
    };
    for (size_t tries = 0; tries < size_t{4} * kPartitions; ++tries) {
      Index most = 0;
      for (Index i = 1; i < members_.size(); ++i) {
        if (surplus(most) < surplus(i)) most = i;
      }
      if (surplus(most) < static_cast<int64_t>(shape_.copies) || !PassFirst(most, firsts)) return;
    }
  }
  bool PassFirst(Index most, std::vector<size_t>& firsts) {
    struct Step {
      Index before;
      Partition partition;
    };
    std::vector<std::optional<Step>> steps(members_.size());
    std::deque<Index> queue = {most};
    const auto has_room = [&](Index i) { return firsts[i] * shape_.copies < held_[i]; };
    for (; !queue.empty(); queue.pop_front()) {
      const Index at = queue.front();
      if (at != most && has_room(at)) {
        for (Index i = at; i != most; i = steps[i]->before) {
          auto& row = rows_[steps[i]->partition];
          std::swap(row.front(), *std::ranges::find(row, i));
        }
        --firsts[most];
        ++firsts[at];
        return true;
      }
      for (Partition p = 0; p < kPartitions; ++p) {
        if (rows_[p].front() != at) continue;
        for (const Index next : rows_[p] | std::views::drop(1)) {
          if (next == most || steps[next]) continue;
          steps[next] = Step{at, p};
          queue.push_back(next);
        }
      }
    }
    return false;
  }

  std::span<const Member> members_;
  Shape shape_;
  std::array<std::vector<Index>, kPartitions> rows_;
  // For each member: how many rows name it, and which ones.
  std::vector<size_t> held_;
  std::vector<PartitionSet> holdings_;
  // For each group: the partitions of which it has as many copies as it may have.
  std::vector<PartitionSet> full_;
  mutable std::vector<std::vector<Partition>> preferred_;  // what PreferredBy has worked out
  std::vector<size_t> quotas_;
};

}  // namespace

std::vector<double> FairShares(std::span<const Member> members, size_t n) {
  std::map<NodeId, Fixed> by_node;
  for (const std::vector<Member>& region : MembersByRegion(members)) {
    const Shape shape = ShapeOf(region, n);
    for (size_t i = 0; i < region.size(); ++i) by_node[region[i].node] = shape.shares[i];
  }
  std::vector<double> shares;
  for (const Member& member : members)
    shares.push_back(static_cast<double>(by_node[member.node]) / static_cast<double>(kOne));
  return shares;
}

size_t MostPerZone(std::span<const Member> members, size_t n) {
  size_t most = 0;
  for (const std::vector<Member>& region : MembersByRegion(members))
    most = std::max(most, ShapeOf(region, n).per_zone);
  return most;
}

OwnerTable Place(const OwnerTable& before, std::span<const Member> members, size_t n) {
  storage::Check(!members.empty() && n > 0, "somebody owns something");
  std::vector<Member> sorted(members.begin(), members.end());
  std::ranges::sort(sorted, {}, &Member::node);
  std::vector<OwnerTable> tables;
  for (const std::vector<Member>& region : MembersByRegion(sorted))
    tables.push_back(Placer(before, region, n).Run());
  OwnerTable joined;
  for (const OwnerTable& table : tables) joined.copies += table.copies;
  for (Partition partition = 0; partition < kPartitions; ++partition) {
    for (const OwnerTable& table : tables)
      std::ranges::copy(RowOf(table, partition), std::back_inserter(joined.nodes));
  }
  return joined;
}

}  // namespace cartwheel::cluster
