#include "cluster/ring/topology.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/base/levels.h"
#include "cluster/ring/placement.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr uint8_t kTopologyFormat = 3;
constexpr uint8_t kTopologyFormatOfMd5 = 4;
// This is added to the format number only while another N is planned.
constexpr uint8_t kFormatWithPlannedN = 2;
constexpr uint8_t kFormatWithRegions = 4;  // added to the format number only if a region is named
constexpr uint8_t kFormatWithTags = 8;
constexpr uint64_t kNoPlace = 0xffff;
// The largest epoch that is decoded. No cluster makes so many changes, and adding to such an epoch
// does not overflow.
constexpr uint64_t kMaxEpoch = uint64_t{1} << 62;

// ---- encoding

// Maps the id of each member to the member's index in the list of members.
using Places = std::unordered_map<uint64_t, uint64_t>;

void Append(const TopologyMember& member, ByteWriter& out) {
  out.Name(member.node)
      .Bytes(member.address.host)
      .Little<2>(member.address.port)
      .Bytes(member.zone)
      .Varint(member.weight)
      .Varint(member.planned_weight ? uint64_t{*member.planned_weight} + 1 : 0)
      .U8(member.gone ? 1 : 0);
}

void Append(const Move& move, const Places& places, ByteWriter& out) {
  out.Little<2>(move.partition).U8(static_cast<uint8_t>(move.step));
  out.U8(static_cast<uint8_t>(move.to.size()));
  for (const NodeId owner : move.to) out.Little<2>(places.at(static_cast<uint64_t>(owner)));
}

bool NamesRegions(const Topology& topology) {
  const auto is_named = [](const TopologyMember& it) { return it.region != kDefaultRegion; };
  return topology.home != kDefaultRegion || !topology.former_home.empty() ||
         std::ranges::any_of(topology.members, is_named);
}

// ---- decoding

TopologyMember TakeMember(ByteReader& in) {
  TopologyMember member;
  member.node = in.Name<NodeId>();
  member.address.host = in.Bytes();
  member.address.port = static_cast<uint16_t>(in.Little<2>());
  member.zone = in.Bytes();
  const uint64_t weight = in.Varint();
  const uint64_t planned = in.Varint();
  member.gone = in.Flag();
  in.Require(member.node != kNoNode && weight <= kMaxWeight && planned <= kMaxWeight + 1);
  // A planned weight must differ from the weight, so that each topology has only one encoding.
  in.Require(planned == 0 || planned - 1 != weight);
  in.Require(!member.address.host.empty() && member.address.host.size() <= kMaxHostBytes);
  in.Require(member.address.port != 0 && member.zone.size() <= kMaxZoneBytes);
  member.weight = static_cast<uint32_t>(weight);
  if (planned > 0) member.planned_weight = static_cast<uint32_t>(planned - 1);
  in.Require(!member.gone || member.weight_to_be() == 0);
  return member;
}

std::vector<TopologyMember> TakeMembers(ByteReader& in) {
  std::vector<TopologyMember> members;
  std::set<NodeAddress> addresses;
  const uint64_t count = in.Varint();
  in.Require(count >= 1 && count <= Ring::kMaxMembers);
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    TopologyMember member = TakeMember(in);
    in.Require(members.empty() || members.back().node < member.node);
    in.Require(member.gone || addresses.insert(member.address).second);
    members.push_back(std::move(member));
  }
  return members;
}

void TakeRegions(Topology& topology, ByteReader& in) {
  std::set<std::string_view> regions;
  for (TopologyMember& member : topology.members) {
    member.region = in.Bytes();
    in.Require(IsRegionName(member.region));
    regions.insert(member.region);
  }
  topology.home = in.Bytes();
  topology.former_home = in.Bytes();
  in.Require(regions.size() <= kMaxRegions && NamesRegions(topology));
  in.Require(IsRegionName(topology.home) && topology.former_home != topology.home);
  in.Require(topology.former_home.empty() || IsRegionName(topology.former_home));
}

NodeId TakeOwner(const Topology& topology, ByteReader& in) {
  const uint64_t place = in.Little<2>();
  in.Require(place < topology.members.size());
  return in.ok() ? topology.members[place].node : kNoNode;
}

// Reads `count` owners, which must be distinct and at least one.
std::vector<NodeId> TakeDistinct(uint64_t count, const Topology& topology, ByteReader& in) {
  std::vector<NodeId> owners;
  in.Require(count >= 1 && count <= kMaxOwners);
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    const NodeId owner = TakeOwner(topology, in);
    in.Require(std::ranges::find(owners, owner) == owners.end());
    owners.push_back(owner);
  }
  std::map<std::string_view, size_t> in_region;
  for (size_t i = 0; i < owners.size() && count > kMaxCopies && in.ok(); ++i)
    in.Require(++in_region[FindMember(topology, owners[i])->region] <= kMaxCopies);
  return owners;
}

OwnerTable TakeRows(const Topology& topology, ByteReader& in) {
  OwnerTable owners{.copies = in.U8(), .nodes = {}};
  in.Require(owners.copies >= 1 && owners.copies <= kMaxOwners);
  size_t longest = 0;
  for (size_t row = 0; row < kPartitions && in.ok(); ++row) {
    ByteReader bytes(in.Take(2 * owners.copies));
    size_t length = 0;
    for (ByteReader ahead = bytes; length < owners.copies; ++length) {
      if (ahead.Little<2>() == kNoPlace) break;
    }
    for (const NodeId owner : TakeDistinct(length, topology, bytes)) owners.nodes.push_back(owner);
    for (size_t i = length; i < owners.copies; ++i) {
      bytes.Require(bytes.Little<2>() == kNoPlace);
      owners.nodes.push_back(kNoNode);
    }
    in.Require(bytes.ok());
    longest = std::max(longest, length);
  }
  in.Require(longest == owners.copies);
  return owners;
}

std::vector<uint64_t> TakeEpochs(ByteReader& in) {
  std::vector<uint64_t> epochs;
  for (size_t partition = 0; partition < kPartitions; ++partition) {
    epochs.push_back(in.Varint());
    in.Require(epochs.back() <= kMaxEpoch);
  }
  return epochs;
}

std::vector<Move> TakeMoves(const Topology& topology, ByteReader& in) {
  std::vector<Move> moves;
  const uint64_t count = in.Varint();
  in.Require(count <= kPartitions);
  for (uint64_t i = 0; i < count && in.ok(); ++i) {
    const uint64_t partition = in.Little<2>();
    const uint8_t step = in.U8();
    in.Require(partition < kPartitions && (step == 1 || step == 2));
    in.Require(moves.empty() || moves.back().partition < partition);
    Move move{.partition = static_cast<Partition>(partition),
              .step = MoveStep{step},
              .to = TakeDistinct(in.U8(), topology, in)};
    if (!in.ok()) break;
    in.Require(!std::ranges::is_permutation(RowOf(topology.owners, move.partition), move.to));
    moves.push_back(std::move(move));
  }
  return moves;
}

bool IsPrintable(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return ' ' <= c && c <= '~'; });
}

std::string_view MachineOf(const TopologyMember& member) {
  const std::string_view host = member.address.host;
  return host == "localhost" || host == "::1" ? "127.0.0.1" : host;
}

// ---- changes

// Chooses the owners in `after` anew. They stay as they are if N and the members with a weight have
// not changed, and every owner has a weight.
void PlaceAnew(const Topology& before, Topology& after) {
  storage::Check(before.moves.empty(), "what is moving is not placed at once");
  const std::vector<Member> owning = OwningMembers(after);
  const bool all_own = std::ranges::all_of(after.owners.nodes, [&](NodeId owner) {
    const TopologyMember* const member = FindMember(after, owner);
    return owner == kNoNode || (member != nullptr && member->weight > 0);
  });
  if (OwningMembers(before) == owning && all_own && before.n == after.n) return;
  after.owners = Place(before.owners, owning, after.n);
}

void MarkGone(TopologyMember& member) {
  member.weight = 0;
  member.planned_weight.reset();
  member.gone = true;
}

void EraseGoneThatOwnNothing(Topology& topology) {
  std::erase_if(topology.members, [&](const TopologyMember& member) {
    return member.gone && member.weight == 0 && !IsOwner(topology, member.node);
  });
}

// Makes another region the home if no member of the home has a weight and is alive. Such a home has
// no decisions to hand over, so the change takes effect at once.
void KeepHome(Topology& topology) {
  if (HasOwnerIn(topology, topology.home)) return;
  for (const TopologyMember& member : topology.members) {
    if (member.gone || member.weight == 0) continue;
    topology.home =
        HasOwnerIn(topology, topology.former_home) ? topology.former_home : member.region;
    topology.former_home.clear();
    return;
  }
}

// Returns how fit a member is to vote. The lowest number is the best.
int RankAsVoter(const TopologyMember& member, bool has_voted, bool is_away) {
  if (member.gone) return 4;
  if (member.weight == 0 && !member.planned_weight) return 3;  // it leaves
  if (has_voted) return 0;
  return member.weight == 0 ? 2 : is_away ? 1 : 0;
}

// Returns how many of the voters share the member's region, its zone and its machine.
std::array<size_t, 3> CountBeside(const TopologyMember& member,
                                  const std::vector<const TopologyMember*>& voters) {
  std::array<size_t, 3> counts{};
  for (const TopologyMember* const voter : voters) {
    if (voter->region != member.region) continue;
    ++counts[0];
    if (voter->zone != member.zone) continue;
    ++counts[1];
    counts[2] += MachineOf(*voter) == MachineOf(member) ? 1 : 0;
  }
  return counts;
}

void PlaceOwners(const Topology& before, Topology& after, Placing placing) {
  KeepHome(after);
  if (placing == Placing::kAtOnce) {
    PlaceAnew(before, after);
  } else {
    EraseGoneThatOwnNothing(after);
  }
}

// Takes the address of `member` away from another member that has it, as With describes.
void ClearAddress(Topology& topology, const TopologyMember& member, Placing placing) {
  const auto other = std::ranges::find_if(topology.members, [&](const TopologyMember& it) {
    return !it.gone && it.node != member.node && it.address == member.address;
  });
  if (member.gone || other == topology.members.end()) return;
  if (const TopologyMember* const before = FindMember(topology, member.node)) {
    other->address = before->address;
  } else if (placing == Placing::kByMoves) {
    MarkGone(*other);
  } else {
    topology.members.erase(other);
  }
}

void TakeTags(Topology& topology, ByteReader& in) {
  topology.tagging = TakeTagging(in);
  const uint8_t plans = in.U8();
  in.Require(plans == 0 ? !topology.tagging.empty() : plans == 1 && !topology.tagging.change);
  if (plans == 1) topology.planned_rules = TakeRules(in);
}

}  // namespace

std::string Text(const NodeAddress& address) {
  const bool bracketed = address.host.contains(':');
  return (bracketed ? "[" + address.host + "]" : address.host) + ":" + std::to_string(address.port);
}

const TopologyMember* FindMember(const Topology& topology, NodeId node) {
  const auto found = std::ranges::lower_bound(topology.members, node, {}, &TopologyMember::node);
  return found == topology.members.end() || found->node != node ? nullptr : &*found;
}

std::vector<Member> RingMembers(const Topology& topology) {
  std::vector<Member> members;
  members.reserve(topology.members.size());
  for (const TopologyMember& member : topology.members) {
    members.push_back({.node = member.node,
                       .zone = member.zone,
                       .weight = member.weight,
                       .gone = member.gone,
                       .region = member.region,
                       .has_planned_weight = member.planned_weight.has_value()});
  }
  return members;
}

// A member that is gone keeps its weight, and so its partitions, while weight 0 is only planned.
std::vector<Member> OwningMembers(const Topology& topology) {
  std::vector<Member> members = RingMembers(topology);
  // Two members with one port share no machine: one of the addresses is out of date.
  std::map<std::string_view, std::set<uint16_t>> ports;
  for (const TopologyMember& member : topology.members) {
    if (member.weight > 0) ports[MachineOf(member)].insert(member.address.port);
  }
  for (size_t i = 0; i < members.size(); ++i) {
    const std::string_view machine = MachineOf(topology.members[i]);
    if (ports[machine].size() > 1) members[i].machine = machine;
  }
  std::erase_if(members, [](const Member& member) { return member.weight == 0; });
  return members;
}

Ring RingOf(const Topology& topology) {
  return {RingMembers(topology),
          topology.owners,
          topology.moves,
          topology.epochs,
          nullptr,
          {.home = topology.home, .former_home = topology.former_home}};
}

bool HasOwnerIn(const Topology& topology, std::string_view region) {
  return std::ranges::any_of(topology.members, [region](const TopologyMember& member) {
    return member.region == region && member.weight > 0 && !member.gone;
  });
}

bool IsOwner(const Topology& topology, NodeId node) {
  return std::ranges::find(topology.owners.nodes, node) != topology.owners.nodes.end() ||
         std::ranges::any_of(topology.moves, [node](const Move& move) {
           return std::ranges::find(move.to, node) != move.to.end();
         });
}

Topology With(const Topology& before, const std::vector<TopologyMember>& members, Placing placing) {
  Topology after = before;
  for (const TopologyMember& member : members) {
    ClearAddress(after, member, placing);
    const auto at = std::ranges::lower_bound(after.members, member.node, {}, &TopologyMember::node);
    if (at != after.members.end() && at->node == member.node) {
      *at = member;
    } else {
      after.members.insert(at, member);
    }
  }
  PlaceOwners(before, after, placing);
  return after;
}

Topology Without(const Topology& before, NodeId node, Placing placing) {
  Topology after = before;
  if (placing == Placing::kByMoves && IsOwner(before, node)) {
    for (TopologyMember& member : after.members) {
      if (member.node == node) MarkGone(member);
    }
  } else {
    std::erase_if(after.members,
                  [node](const TopologyMember& member) { return member.node == node; });
  }
  PlaceOwners(before, after, placing);
  return after;
}

bool HasPlan(const Topology& topology) {
  return topology.planned_n || topology.planned_rules ||
         std::ranges::any_of(topology.members, [](const TopologyMember& member) {
           return member.planned_weight.has_value();
         });
}

Topology Planned(const Topology& before, Placing placing) {
  Topology after = before;
  after.halt.clear();
  after.n = std::exchange(after.planned_n, std::nullopt).value_or(after.n);
  if (auto rules = std::exchange(after.planned_rules, std::nullopt))
    after.tagging.change = Retagging{.next = {*std::move(rules)}};
  if (placing == Placing::kAtOnce) {
    std::erase_if(after.members,
                  [](const TopologyMember& member) { return member.weight_to_be() == 0; });
  }
  for (TopologyMember& member : after.members) {
    member.weight = member.weight_to_be();
    member.planned_weight.reset();
  }
  PlaceOwners(before, after, placing);
  return after;
}

void StampEpochs(const Topology& before, Topology& next, uint64_t epoch) {
  if (next.tagging != before.tagging && !next.tagging.empty()) next.tagging.epoch = epoch;
  std::vector<const Move*> moves(kPartitions);
  for (const Move& move : before.moves) moves[move.partition] = &move;
  std::vector<bool> changes(kPartitions);
  for (const Move& move : next.moves) {
    const Move* const was = std::exchange(moves[move.partition], nullptr);
    changes[move.partition] = was == nullptr || *was != move;
  }
  // The end of a move of the home counts too. Its coordinators must take new terms then, to hear
  // which decisions of the former home their followers have fetched.
  const bool home_changes = before.home != next.home || before.former_home != next.former_home;
  for (size_t i = 0; i < kPartitions; ++i) {
    const auto partition = static_cast<Partition>(i);
    const bool stopped = moves[i] != nullptr;
    const bool others = !std::ranges::is_permutation(RowOf(before.owners, partition),
                                                     RowOf(next.owners, partition));
    if (changes[i] || stopped || others || home_changes) next.epochs[i] = epoch;
  }
}

std::string EncodeTopology(const Topology& topology) {
  storage::Check(topology.epochs.size() == kPartitions, "each partition has an epoch");
  std::string bytes;
  ByteWriter out(bytes);
  const uint8_t format =
      topology.ring_hash == RingHash::kMd5 ? kTopologyFormatOfMd5 : kTopologyFormat;
  const bool names_regions = NamesRegions(topology);
  const bool has_tags = !topology.tagging.empty() || topology.planned_rules;
  out.U8(format + (topology.planned_n ? kFormatWithPlannedN : 0) +
         (names_regions ? kFormatWithRegions : 0) + (has_tags ? kFormatWithTags : 0));
  out.U64(topology.cluster_id).U8(topology.n);
  if (topology.planned_n) out.U8(*topology.planned_n);
  out.Varint(topology.members.size());
  Places places;
  for (const TopologyMember& member : topology.members) {
    places.emplace(static_cast<uint64_t>(member.node), places.size());
    Append(member, out);
  }
  if (names_regions) {
    for (const TopologyMember& member : topology.members) out.Bytes(member.region);
    out.Bytes(topology.home).Bytes(topology.former_home);
  }
  out.U8(static_cast<uint8_t>(topology.owners.copies));
  for (const NodeId owner : topology.owners.nodes) {
    out.Little<2>(owner == kNoNode ? kNoPlace : places.at(static_cast<uint64_t>(owner)));
  }
  for (const uint64_t epoch : topology.epochs) out.Varint(epoch);
  out.Varint(topology.moves.size());
  for (const Move& move : topology.moves) Append(move, places, out);
  out.Bytes(topology.halt);
  if (!has_tags) return bytes;
  AppendTagging(topology.tagging, out);
  out.U8(topology.planned_rules ? 1 : 0);
  if (topology.planned_rules) AppendRules(*topology.planned_rules, out);
  return bytes;
}

std::expected<Topology, std::string> DecodeTopology(std::string_view bytes) {
  ByteReader in(bytes);
  uint8_t format = in.U8();
  constexpr uint8_t kLastWithoutTags =
      kTopologyFormatOfMd5 + kFormatWithPlannedN + kFormatWithRegions;
  if (in.ok() && format > kLastWithoutTags + kFormatWithTags) {
    return std::unexpected("a topology of a later version, format " + std::to_string(format));
  }
  in.Require(format >= kTopologyFormat);
  const bool has_tags = format > kLastWithoutTags;
  if (has_tags) format -= kFormatWithTags;
  const bool names_regions = format > kTopologyFormatOfMd5 + kFormatWithPlannedN;
  if (names_regions) format -= kFormatWithRegions;
  const bool plans_n = format > kTopologyFormatOfMd5;
  if (plans_n) format -= kFormatWithPlannedN;
  Topology topology;
  if (format == kTopologyFormatOfMd5) topology.ring_hash = RingHash::kMd5;
  topology.cluster_id = in.U64();
  topology.n = in.U8();
  in.Require(topology.cluster_id != 0 && topology.n >= 1 && topology.n <= kMaxCopies);
  if (plans_n) {
    const uint8_t planned = in.U8();
    in.Require(planned >= 1 && planned <= kMaxCopies && planned != topology.n);
    topology.planned_n = planned;
  }
  topology.members = TakeMembers(in);
  if (names_regions) TakeRegions(topology, in);
  topology.owners = TakeRows(topology, in);
  topology.epochs = TakeEpochs(in);
  topology.moves = TakeMoves(topology, in);
  topology.halt = in.Bytes();
  in.Require(topology.halt.size() <= kMaxHaltBytes && IsPrintable(topology.halt));
  if (has_tags) TakeTags(topology, in);
  in.Require(in.empty());
  if (!in.ok()) return std::unexpected("an ill-formed topology");
  return topology;
}

std::vector<NodeId> VotersOf(const Topology& topology, const std::vector<NodeId>& before,
                             const std::set<NodeId>& away) {
  std::vector<const TopologyMember*> left;
  left.reserve(topology.members.size());
  for (const TopologyMember& member : topology.members) left.push_back(&member);
  std::vector<const TopologyMember*> chosen;
  const auto order_of = [&](const TopologyMember* member) {
    const bool has_voted = std::ranges::contains(before, member->node);
    const auto [in_region, in_zone, on_machine] = CountBeside(*member, chosen);
    return std::tuple(RankAsVoter(*member, has_voted, away.contains(member->node)), in_region,
                      member->region != topology.home, in_zone, on_machine, !has_voted);
  };
  std::vector<NodeId> voters;
  while (!left.empty() && voters.size() < kMaxVoters) {
    const auto best = std::ranges::min_element(left, {}, order_of);
    // There must be a voter, so if all members are gone, the gone ones vote.
    if ((*best)->gone && !chosen.empty() && !chosen.front()->gone) break;
    voters.push_back(chosen.emplace_back(*best)->node);
    left.erase(best);
  }
  // Two voters would both be needed for a majority, so a lost one could never be removed. Only the
  // first one votes.
  if (voters.size() == 2 && !IsPlanted(Mutation::kTwoDecide)) voters.pop_back();
  std::ranges::sort(voters);
  return voters;
}

}  // namespace cartwheel::cluster
