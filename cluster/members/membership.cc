// Looking for a cluster.
#include "cluster/members/membership.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <utility>

#include "cluster/base/cluster_text.h"
#include "cluster/base/node_name.h"
#include "cluster/base/rendezvous.h"
#include "cluster/members/home_rules.h"
#include "cluster/members/recovery.h"
#include "cluster/members/register_codec.h"
#include "cluster/ring/enough_owners.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using Verdict = JoinReply::Verdict;

using Verdict = JoinReply::Verdict;

bool SpeaksNone(const JoinRequest& request) {
  return std::min(request.newest_protocol, kNewestProtocol) <
         std::max(request.oldest_protocol, kOldestProtocol);
}

constexpr const char* kInNone = "this node is in no cluster";
constexpr const char* kNoMember = "it is no member";

// Moves, or owners that differ from those that the weights ask for.
bool IsUnderWay(const Topology& topology) {
  return !topology.moves.empty() || TargetOf(topology) != topology.owners;
}

// Others than the member are to own something.
bool OthersAreToOwn(const Topology& topology, NodeId node) {
  return std::ranges::any_of(topology.members, [node](const TopologyMember& member) {
    return member.node != node && member.weight_to_be() > 0;
  });
}

// Who owns nothing without its plan would have to go with it.
bool IsDroppable(const TopologyMember& member) {
  return member.weight > 0 && member.planned_weight.has_value();
}

void Plan(TopologyMember& member, uint32_t weight) {
  member.planned_weight = weight;
  if (member.weight == weight) member.planned_weight.reset();
}

// Partitions that nobody else has all of.
size_t PartitionsLostWith(const Topology& topology, NodeId node) {
  std::set<NodeId> gone = {node};
  for (const TopologyMember& member : topology.members) {
    if (member.gone) gone.insert(member.node);
  }
  std::vector<std::span<const NodeId>> rows;
  rows.reserve(kPartitions);
  for (size_t i = 0; i < kPartitions; ++i) {
    rows.push_back(RowOf(topology.owners, static_cast<Partition>(i)));
  }
  for (const Move& move : topology.moves) {
    if (move.step == MoveStep::kSwitch) rows[move.partition] = move.to;
  }
  return static_cast<size_t>(std::ranges::count_if(rows, [&gone](const auto& row) {
    return std::ranges::all_of(row, [&gone](NodeId owner) { return gone.contains(owner); });
  }));
}

bool Contains(std::span<const NodeId> nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

// How many partitions the step takes on, and how many it leaves where they are on their way.
struct Steps {
  size_t taken = 0;
  size_t left = 0;
};
Steps StepsTo(const Topology& topology, const Topology& next) {
  Steps steps;
  for (const Move& move : topology.moves) {
    const auto after = std::ranges::lower_bound(next.moves, move.partition, {}, &Move::partition);
    const bool same = after != next.moves.end() && *after == move;
    same ? ++steps.left : ++steps.taken;
  }
  for (const Move& move : next.moves) {
    const bool begins =
        !std::ranges::binary_search(topology.moves, move.partition, {}, &Move::partition);
    if (begins) ++steps.taken;
  }
  return steps;
}

bool IsOnItsWay(const Topology& topology, const Move& move, NodeId node) {
  const auto owners = RowOf(topology.owners, move.partition);
  return move.step == MoveStep::kPrepare && Contains(move.to, node) && !Contains(owners, node);
}

// Those of whom all are to take part first: who comes and who goes.
std::vector<NodeId> HoldersOf(const Topology& topology, const Move& move) {
  const auto owners = RowOf(topology.owners, move.partition);
  std::vector<NodeId> nodes;
  for (const NodeId node : move.to) {
    if (!Contains(owners, node)) nodes.push_back(node);
  }
  for (const NodeId node : owners) {
    if (!Contains(move.to, node)) nodes.push_back(node);
  }
  for (const NodeId node : move.to) {
    if (Contains(owners, node)) nodes.push_back(node);
  }
  return nodes;
}

// Members that start together have found each other long before.
constexpr int64_t kApartForUs = 5'000'000;

TopologyMember MemberOf(const JoinRequest& request) {
  return {.node = request.node,
          .address = request.address,
          .zone = request.zone,
          .weight = request.weight,
          .region = request.region};
}

// "A", "A and B", "A, B and C".
std::string AsList(const std::vector<std::string>& words) {
  std::string text;
  for (size_t i = 0; i < words.size(); ++i) {
    if (i > 0) text += i + 1 < words.size() ? ", " : " and ";
    text += words[i];
  }
  return text;
}

}  // namespace

Membership::Membership(const Options& options, const std::optional<Register::State>& stored,
                       uint64_t seed, FormerMembers former)
    : options_(options),
      founding_({.look_us = options.founding.look_us,
                 .wait_us = options.founding.wait_us,
                 .enough = std::max<size_t>(options.founding.enough, options.levels.w)}),
      random_state_(seed),
      former_(std::move(former)),
      halt_watch_(options.halts) {
  for (const NodeAddress& address : options_.seeds) targets_.try_emplace(address);
  if (!stored) return;
  register_.emplace(options_.self, *stored, options_.reg, Random());
  storage::Check(Decode(), "what is stored is a topology");
  committed_ = known_;
  own_news_.epoch = epoch();
}

Membership::~Membership() = default;

uint64_t Membership::Random() {
  uint64_t number = 0;
  while (number == 0) number = NextRandom(random_state_);
  return number;
}

bool Membership::IsSingle() const {
  return formed() && known_->topology.members.size() == 1;
}

void Membership::Say(std::string text, bool warning) {
  outputs_.emplace_back(Notice{.text = std::move(text), .warning = warning});
}

void Membership::Meet(const NodeAddress& address) {
  if (std::ranges::find(met_, address) != met_.end()) return;
  met_.push_back(address);
  targets_[address].next_us = 0;
  Say("asks the node at " + Text(address) + " for its cluster");
}

void Membership::SetHoldsKeys(bool holds_keys) {
  if (std::exchange(own_news_.holds_keys, holds_keys) != holds_keys) TellAll();
}

void Membership::SetReport(const Report& report) {
  const bool is_urgent = own_news_.drained != report.drained ||
                         own_news_.arrived != report.arrived || own_news_.trouble != report.trouble;
  own_news_.drained = report.drained;
  own_news_.keys = report.keys;
  own_news_.bytes = report.bytes;
  own_news_.arrived = report.arrived;
  own_news_.trouble = report.trouble;
  if (!is_urgent) return;
  const NodeId proposer = Proposer();
  if (proposer != kNoNode && proposer != options_.self) TellNews(proposer);
}

// ---- asking

// In no cluster, or alone in one, or not linked to everybody: something may be known elsewhere.
bool Membership::IsLookedFor() const {
  if (!formed() || IsSingle() || IsLost()) return true;
  return std::ranges::any_of(known_->topology.members, [this](const TopologyMember& member) {
    return member.node != options_.self && !member.gone && !IsLinked(member.node);
  });
}

bool Membership::IsLinked(NodeId node) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second.linked;
}

void Membership::ChooseTargets() {
  // Who was taken out comes back when an operator says so, not because of an old list.
  std::vector<NodeAddress> wanted = is_taken_out() ? std::vector<NodeAddress>() : options_.seeds;
  wanted.insert(wanted.end(), met_.begin(), met_.end());
  if (formed()) {
    const bool asks_all = IsLost();  // where they see it
    for (const TopologyMember& member : known_->topology.members) {
      if (member.node == options_.self || member.gone) continue;
      if (IsLinked(member.node) && !asks_all) {
        std::erase(wanted, member.address);
      } else {
        std::ranges::copy(PlacesOf(member.node), std::back_inserter(wanted));
      }
    }
    for (const auto& [address, node] : former_.by_address()) wanted.push_back(address);
    // Is this node where the record has it?
    if (!IsSingle()) wanted.push_back(FindMember(known_->topology, options_.self)->address);
  }
  for (const auto& [node, pending] : pending_) wanted.push_back(pending.member.address);
  for (const NodeAddress& address : wanted) targets_.try_emplace(address);
  std::erase_if(targets_, [&wanted](const auto& target) {
    return std::ranges::find(wanted, target.first) == wanted.end();
  });
}

void Membership::AskDue(int64_t now_us) {
  ChooseTargets();
  const bool looked_for = IsLookedFor();
  for (auto& [address, target] : targets_) {
    if (now_us < target.next_us || !IsAsked(address, looked_for)) continue;
    // One that is under way for so long has been lost.
    target.nonce = Random();
    target.next_us = now_us + options_.ask_timeout_us;
    outputs_.emplace_back(Ask{.to = address, .request = RequestTo(address, target.nonce)});
  }
}

void Membership::NotAnswered(const NodeAddress& to, int64_t now_us) {
  const auto found = targets_.find(to);
  if (found == targets_.end()) return;
  Target& target = found->second;
  target.nonce = 0;
  target.tried = true;
  target.found = Found::kNothing;
  target.node = kNoNode;
  target.over_us = now_us;
  const bool in_a_hurry = !formed() || IsAwaited(to);
  target.next_us = now_us + (in_a_hurry ? options_.ask_every_us : options_.look_every_us);
}

void Membership::Replied(const NodeAddress& to, const JoinReply& reply, int64_t now_us) {
  const auto found = targets_.find(to);
  if (found == targets_.end() || reply.nonce == 0 || reply.nonce != found->second.nonce) return;
  Target& target = found->second;
  target.nonce = 0;
  target.tried = true;
  target.next_us = now_us + (formed() ? options_.look_every_us : options_.ask_every_us);
  target.node = reply.node;
  target.over_us = now_us;
  if (reply.node == options_.self) {
    if (reply.boot_nonce != options_.boot_nonce) {
      return TellRefusal(target, to, "it says that it is this node: its data directory was copied");
    }
    target.found = Found::kSelf;
    return FoundSelf(to);
  }
  if (!reply.seen_host.empty()) seen_host_ = reply.seen_host;
  PassOnFound(to);
  target.found = reply.verdict == Verdict::kUnformed ? Found::kUnformed : Found::kCluster;
  target.other_cluster = 0;
  if (target.found == Found::kCluster) OnCluster(target, to, reply, now_us);
  if (!former_.by_address().contains(to)) return;
  const auto record = DecodeChosen(reply.record);
  if (former_.Answered(to, reply.node, record && record->epoch >= epoch())) changed_ = true;
}

void Membership::OnCluster(Target& target, const NodeAddress& to, const JoinReply& reply,
                           int64_t now_us) {
  if (formed()) {
    if (reply.cluster_id != known_->topology.cluster_id) {
      return OnForeignCluster(target, to, reply, now_us);
    }
    FoundMember(reply.node, to);
    const bool complains = !reply.reason.empty() && !former_.by_address().contains(to);
    if (complains && std::exchange(target.told, reply.reason) != reply.reason) {
      Say("the node at " + Text(to) + " does not find this one: " + reply.reason, true);
    }
    if (!reply.record.empty()) LearnRecord(reply.node, reply.record, now_us);
    return;
  }
  // What it is asked for is to be let in again.
  if (is_taken_out() && reply.verdict == Verdict::kMember && IsOld(reply)) return;
  // Whoever was in it may have given it up for another one.
  const bool may_choose = wanted_ == 0 || now_us - wanted_us_ > kGivenUpUs || to == wanted_at_;
  if (may_choose) wanted_ = reply.cluster_id;
  if (reply.cluster_id != wanted_) {
    return TellRefusal(target, to, "it is of another cluster than the one that is to be joined");
  }
  wanted_us_ = now_us;
  wanted_at_ = to;
  switch (reply.verdict) {
    case Verdict::kFormed: target.next_us = now_us; return;
    case Verdict::kMember: return Join(to, reply);
    case Verdict::kRefused:
      target.next_us = now_us + options_.look_every_us;
      return TellRefusal(target, to, reply.reason);
    case Verdict::kPending:
      if (!reply.reason.empty()) TellRefusal(target, to, reply.reason);
      return;
    case Verdict::kUnformed: return;
  }
}

void Membership::TellRefusal(Target& target, const NodeAddress& to, const std::string& reason) {
  if (std::exchange(target.told, reason) == reason) return;
  Say("the node at " + Text(to) + " does not let this one in: " + reason, true);
}

void Membership::Join(const NodeAddress& to, const JoinReply& reply) {
  const auto record = DecodeChosen(reply.record);
  const auto topology =
      record ? DecodeTopology(record->bytes) : std::unexpected(std::string("no record"));
  if (!topology || topology->cluster_id != wanted_ ||
      FindMember(*topology, options_.self) == nullptr) {
    const std::string what = topology ? "a topology without this node" : topology.error();
    return Say("the node at " + Text(to) + " answered with " + what, true);
  }
  register_.emplace(
      options_.self,
      Register::State{.chosen = *record, .promised = {}, .accepted = {}, .record = {}},
      options_.reg, Random());
  changed_ = true;
  Decode();
  Say("joined the cluster " + ClusterText(topology->cluster_id) + " of " +
      MembersText(topology->members.size()) + " at " + Text(to));
}

// ---- two clusters, one of which is as good as none

void Membership::OnForeignCluster(Target& target, const NodeAddress& to, const JoinReply& reply,
                                  int64_t now_us) {
  // It asks to be let in here, and gives up its own.
  if (IsAwaited(to)) return;
  const uint64_t own = known_->topology.cluster_id;
  const bool asked_for = std::ranges::find(met_, to) != met_.end() ||
                         std::ranges::find(options_.seeds, to) != options_.seeds.end();
  const bool gives_way =
      reply.members > 1 || reply.cluster_id < own || reply.cluster_id == keeps_keys_;
  if (IsSingle() && !HoldsKeys() && asked_for && gives_way) {
    Say("gives up its cluster of one, which holds nothing, to join the cluster " +
        ClusterText(reply.cluster_id));
    return Abandon(reply.cluster_id, to, now_us);
  }
  const bool it_gives_way = reply.members == 1 && IsSingle() && !gives_way;
  if (it_gives_way) return;
  target.other_cluster = reply.cluster_id;
  target.other_members = reply.members;
  const std::string id = ClusterText(reply.cluster_id);
  if (std::exchange(target.told, id) == id) return;
  Say(HowToBecomeOne({.at = to, .cluster_id = reply.cluster_id, .members = reply.members}), true);
}

void Membership::Abandon(uint64_t for_cluster, const NodeAddress& at, int64_t now_us) {
  register_.reset();
  known_.reset();
  founding_.Abandoned();
  pending_.clear();
  former_ = {};
  wanted_change_.reset();
  changed_ = true;
  adopt_due_ = true;
  wanted_ = for_cluster;
  wanted_us_ = now_us;
  wanted_at_ = at;
  for (auto& [address, target] : targets_) target.next_us = 0;
}

// ---- taken out of one

// A record that this node knows of already, or one before it.
bool Membership::IsOld(const JoinReply& reply) const {
  const auto record = DecodeChosen(reply.record);
  return record && reply.cluster_id == known_->topology.cluster_id &&
         record->epoch <= known_->record.epoch;
}

void Membership::EndMembership() {
  const std::string keeps =
      HoldsKeys() ? "; it keeps the keys that it holds, and serves none of them" : "";
  const std::string then = joins_again_ ? "; it drops the keys of its cache, and joins again"
                                        : keeps + "; CLUSTER MEET lets it in again";
  Say("was taken out of the cluster " + ClusterText(known_->topology.cluster_id) + then, true);
  pending_.clear();
  met_.clear();
  peers_.clear();
  wanted_change_.reset();
  wanted_ = 0;
  StopMoving();
  if (!joins_again_) return;
  // It keeps the record meanwhile, so it creates no cluster of its own.
  drops_keys_ = true;
  for (const TopologyMember& member : known_->topology.members) {
    if (!member.gone) met_.push_back(member.address);
  }
}

// ---- time

void Membership::OnTime(int64_t now_us) {
  if (started_us_ < 0) started_us_ = now_us;
  founding_.Started(now_us);
  if (MayCreate(now_us)) Create();
  OpenDue(now_us);
  SayWhoIsAwaited(now_us);
  WatchMajority(now_us);
  AskDue(now_us);
  if (register_) register_->OnTime(now_us);
  ProposeWanted(now_us);
  ProposeDue(now_us);
  ProposeEnoughOwners(now_us);
  MoveDue(now_us);
  DrainRegister(now_us);
  if (now_us < next_news_us_) return;
  next_news_us_ = now_us + options_.news_every_us;
  TellOwnAddress(now_us);
  TellAll();
}

int64_t Membership::NextDeadline() const {
  if (started_us_ < 0) return 0;
  int64_t next = std::min(next_news_us_, majority_watch_.NextDeadline());
  const bool looked_for = IsLookedFor();
  for (const auto& [address, target] : targets_) {
    if (target.next_us < next && IsAsked(address, looked_for)) next = target.next_us;
  }
  if (register_) next = std::min(next, register_->NextDeadline());
  if (wanted_change_ && IsReadyToPropose()) next = 0;
  if (formed() && (HasMovesToMake() || said_that_it_moves_) && CanPropose())
    next = std::min(next, next_move_us_);
  for (const auto& [node, pending] : pending_) {
    const int64_t due_us = std::max(pending.first_us + options_.gather_us, propose_not_before_us_);
    const bool is_due = IsThere(pending).value_or(false) && CanPropose();
    next = std::min(next, is_due ? due_us : pending.last_us + kStillAsksUs + 1);
  }
  return next;
}

// ---- the end of a turn

bool Membership::TakeChanged() {
  const bool changed = changed_ || (register_ && register_->TakeChanged());
  changed_ = changed;  // until it is stored
  return changed;
}

std::optional<Register::State> Membership::TakeState() const {
  if (!register_) return std::nullopt;
  return register_->state();
}

void Membership::Committed(bool committed) {
  if (!committed) {
    std::erase_if(outputs_, [](const Output& output) {
      return !std::holds_alternative<Tell>(output) && !std::holds_alternative<Notice>(output);
    });
    return;
  }
  changed_ = false;
  const bool same = committed_.has_value() == known_.has_value() &&
                    (!known_ || committed_->number == known_->number);
  if (!same || adopt_due_) {
    const bool was_in = topology() != nullptr;
    const uint64_t known_epoch = epoch();
    committed_ = known_;
    adopt_due_ = false;
    own_news_.epoch = epoch();
    if (committed_) TakeBackReport(committed_->topology, known_epoch);
    if (committed_) founding_.SetOwners(OwningMembers(committed_->topology).size());
    if (was_in && is_taken_out()) EndMembership();
    if (known_) places_.KeepMembers(known_->topology);
    ChooseTargets();
    const Topology* const adopted = topology();
    outputs_.emplace_back(
        Adopt{.topology = adopted == nullptr ? std::optional<Topology>() : std::optional(*adopted),
              .drops_keys = std::exchange(drops_keys_, false)});
    TellAll();
  }
}

std::vector<Membership::Output> Membership::TakeOutputs() {
  return std::exchange(outputs_, {});
}

// ---- founding a cluster

std::vector<NodeAddress> Membership::Unanswered() const {
  std::vector<NodeAddress> unanswered;
  for (const NodeAddress& seed : options_.seeds) {
    const auto target = targets_.find(seed);
    const bool answers = target == targets_.end() || target->second.found != Found::kNothing;
    if (!answers) unanswered.push_back(seed);
  }
  return unanswered;
}

Founding::Listed Membership::Listed() const {
  Founding::Listed listed{.nodes = options_.seeds.size(), .tried = true};
  for (const NodeAddress& seed : options_.seeds) {
    const Target& target = targets_.at(seed);
    listed.in_none += target.found == Found::kSelf || target.found == Found::kUnformed ? 1 : 0;
    listed.tried = listed.tried && target.tried;
  }
  listed.is_first =
      !options_.seeds.empty() && targets_.at(options_.seeds.front()).found == Found::kSelf;
  return listed;
}

bool Membership::MayCreate(int64_t now_us) const {
  if (register_ || (wanted_ != 0 && now_us - wanted_us_ <= kGivenUpUs)) return false;
  return founding_.MayCreate(Listed(), now_us);
}

void Membership::Create() {
  Topology topology{.cluster_id = Random(),
                    .n = options_.n,
                    .members = {},
                    .owners = {},
                    .ring_hash = options_.ring_hash};
  NodeAddress address = OwnAddress();
  // Until somebody has asked or answered nobody could reach it anyway.
  if (address.host.empty()) address.host = "localhost";
  topology = With(topology, {{.node = options_.self,
                              .address = address,
                              .zone = options_.zone,
                              .weight = options_.weight,
                              .region = options_.region}});
  Record record{.epoch = 1, .voters = {options_.self}, .bytes = EncodeTopology(topology)};
  register_.emplace(
      options_.self,
      Register::State{.chosen = std::move(record), .promised = {}, .accepted = {}, .record = {}},
      options_.reg, Random());
  changed_ = true;
  Decode();
  const size_t expected = std::max<size_t>(options_.seeds.size(), 1);
  founding_.Created(std::min<size_t>({options_.levels.w, options_.n, expected}));
  Say("created the cluster " + ClusterText(topology.cluster_id));
}

// What it waits for is told once, when it begins to take longer than nodes that start together do.
void Membership::SayWhoIsAwaited(int64_t now_us) {
  const bool waits = founding_.waits() || (!register_ && wanted_ == 0);
  if (!waits || said_who_is_awaited_ || now_us - started_us_ < options_.founding.look_us) return;
  std::string awaited;
  for (const NodeAddress& address : Unanswered()) {
    awaited += (awaited.empty() ? "" : ", ") + Text(address);
  }
  if (awaited.empty()) return;
  said_who_is_awaited_ = true;
  const bool begins = founding_.waits() || Listed().is_first;
  const std::string how_long =
      begins ? "for " + std::to_string(founding_.LeftUs(now_us) / 1'000'000) + " s more; "
             : "as " + Text(options_.seeds.front()) + " is the one that creates a cluster; ";
  Say("serves no client yet and waits for the other nodes of cluster-join, " + how_long +
          "CLUSTER COMMIT begins without them. Nobody answers at " + awaited,
      true);
}

void Membership::OpenDue(int64_t now_us) {
  if (!founding_.waits() || topology() == nullptr) return;
  if (!founding_.GivesUp(now_us)) return;
  const size_t owners = OwningMembers(*topology()).size();
  Say("serves clients though " + MembersText(owners) + " of the " + std::to_string(options_.n) +
          " that are to hold each key " + (owners == 1 ? "is" : "are") +
          " there: what is lost here is lost. Copies are made once other nodes join",
      true);
}

// ---- a cache whose voters have started again, and have created another cluster

// The nodes of that cluster are at the addresses of so many voters that the others are no majority.
// One of them is in this node's list, so it is not by chance that they have these addresses.
std::optional<Membership::OtherCluster> Membership::ClusterInPlaceOfVoters() const {
  const std::vector<NodeId>& voters = known_->record.voters;
  const auto cluster_at = [this](const NodeAddress& address) -> uint64_t {
    const auto target = targets_.find(address);
    const bool answers = target != targets_.end() && target->second.node != kNoNode;
    return answers ? target->second.other_cluster : 0;
  };
  for (const NodeAddress& seed : options_.seeds) {
    const uint64_t other = cluster_at(seed);
    if (other == 0) continue;
    const auto left = std::ranges::count_if(voters, [&](NodeId voter) {
      const TopologyMember* const member = FindMember(known_->topology, voter);
      return member == nullptr || cluster_at(member->address) != other;
    });
    if (static_cast<size_t>(left) >= MajorityOf(voters.size())) continue;
    return OtherCluster{
        .at = seed, .cluster_id = other, .members = targets_.at(seed).other_members};
  }
  return std::nullopt;
}

// Its keys go, since clients may have changed or deleted them in the other cluster.
void Membership::GiveWay(const OtherCluster& other, int64_t now_us) {
  Say("the members that decide have started again and created the cluster " +
          ClusterText(other.cluster_id) + ": this node drops the keys of its cache, and joins them",
      true);
  Abandon(other.cluster_id, other.at, now_us);
  drops_keys_ = true;
}

// ---- two clusters, none of which gives way

std::optional<Membership::OtherCluster> Membership::FindOtherCluster() const {
  if (!is_formed()) return std::nullopt;
  for (const auto& [address, target] : targets_) {
    if (target.other_cluster == 0) continue;
    return OtherCluster{
        .at = address, .cluster_id = target.other_cluster, .members = target.other_members};
  }
  return std::nullopt;
}

std::string Membership::HowToBecomeOne(const OtherCluster& other) const {
  const uint64_t members = known_->topology.members.size();
  const std::string two = "there are two clusters: " + ClusterText(known_->topology.cluster_id) +
                          " of " + MembersText(members) + " here, and " +
                          ClusterText(other.cluster_id) + " of " + MembersText(other.members) +
                          " at " + Text(other.at) + ". ";
  if (members == 1) {
    return two +
           "To make them one, copy the keys that you need from this node to the other cluster, "
           "then say FLUSHALL here: once this node holds no keys it joins the other one";
  }
  if (other.members == 1) {
    return two +
           "To make them one, copy the keys that you need from that node to this cluster, "
           "then say FLUSHALL there, and CLUSTER MEET there with the address of this node";
  }
  return two +
         "To make them one, copy the keys that you need from one to the other, then stop the nodes "
         "of the one, delete their data directories and start them again: they join the other one";
}

std::string Membership::WhyNotMeet(const NodeAddress& address) const {
  const auto target = targets_.find(address);
  const bool is_other =
      is_formed() && target != targets_.end() && target->second.other_cluster != 0;
  if (!is_other || (IsSingle() && !HoldsKeys())) return {};
  return HowToBecomeOne({.at = address,
                         .cluster_id = target->second.other_cluster,
                         .members = target->second.other_members});
}

// ---- who asks

JoinReply Membership::OnRequest(const JoinRequest& request, const std::string& from_host,
                                int64_t now_us) {
  JoinReply reply{.nonce = request.nonce,
                  .node = options_.self,
                  .boot_nonce = options_.boot_nonce,
                  .cluster_id = 0,
                  .members = 0,
                  .verdict = Verdict::kUnformed,
                  .seen_host = from_host,
                  .reason = {},
                  .record = {}};
  const bool is_self = request.node == options_.self && request.boot_nonce == options_.boot_nonce;
  JoinRequest complete = request;
  if (complete.address.host.empty()) complete.address.host = from_host;
  if (!is_self && !request.record.empty()) LearnRecord(request.node, request.record, now_us);
  if (committed_ && is_taken_out() && request.cluster_id == committed_->topology.cluster_id &&
      (FindMember(committed_->topology, request.node) != nullptr || IsBehind(request))) {
    // A former member may be the only node that knows, or the only one that the asker reaches.
    reply.cluster_id = request.cluster_id;
    reply.members = committed_->topology.members.size();
    reply.verdict = Verdict::kFormed;
    reply.record = EncodeRegisterMessage(Chosen{committed_->record});
    return reply;
  }
  if (!committed_ || !formed()) {
    if (request.boot_nonce == 0) Meet(complete.address);
    return reply;
  }
  if (IsSingle() && !is_self) MeetBack(request, complete.address);
  // It is found there at least by one; so others can reach it there.
  if (IsSingle() && !is_self && self_found_.host.empty()) self_found_ = request.asked;
  const Topology& topology = committed_->topology;
  reply.cluster_id = topology.cluster_id;
  reply.members = topology.members.size();
  reply.verdict = Verdict::kFormed;
  if (is_self || request.cluster_id != reply.cluster_id) {
    if (!SpeaksNone(request)) return reply;
  }
  const TopologyMember* const member = FindMember(topology, request.node);
  if (SpeaksNone(request)) {
    reply.verdict = Verdict::kRefused;
    reply.reason = "it speaks protocol " + std::to_string(request.oldest_protocol) + " to " +
                   std::to_string(request.newest_protocol) + ", this node " +
                   std::to_string(kOldestProtocol) + " to " + std::to_string(kNewestProtocol);
  } else if (member != nullptr && request.node != options_.self) {
    reply.verdict = Verdict::kMember;
    reply.record = EncodeRegisterMessage(Chosen{committed_->record});
    // An address that was only seen may be a gateway's: it is dialled, and not recorded.
    FoundMember(request.node, complete.address);
    const bool moved = !request.address.host.empty() && member->address != request.address;
    if (moved) Admit(complete, now_us);
    if (moved) reply.reason = WhyNotThere(complete);
  } else if (IsBehind(request)) {
    reply.verdict = Verdict::kRefused;
    reply.reason = "it was taken out of the cluster";
    reply.record = EncodeRegisterMessage(Chosen{committed_->record});
  } else if (std::string reason = WhyNot(complete); !reason.empty()) {
    reply.verdict = Verdict::kRefused;
    reply.reason = std::move(reason);
  } else {
    reply.verdict = Verdict::kPending;
    Admit(complete, now_us);
    reply.reason = WhyNotThere(complete);
    if (reply.reason.empty() && majority_watch_.has_warned() && MissesMajority())
      reply.reason = WhyNoMajority();
  }
  DrainRegister(now_us);
  return reply;
}

// Two that are each alone in a cluster: which of them gives way is the same for both, so both have
// to know of the other.
void Membership::MeetBack(const JoinRequest& request, const NodeAddress& address) {
  if (request.cluster_id == 0 || request.cluster_id == known_->topology.cluster_id) return;
  const auto record = DecodeChosen(request.record);
  if (!record) return;
  const auto topology = DecodeTopology(record->bytes);
  const bool is_invited = request.boot_nonce == 0;
  if (!topology || (topology->members.size() != 1 && !is_invited)) return;
  if (request.holds_keys) keeps_keys_ = request.cluster_id;
  Meet(address);
}

// Who asks takes itself for a member, as it was in an earlier record.
bool Membership::IsBehind(const JoinRequest& request) const {
  const auto record = DecodeChosen(request.record);
  return record && request.cluster_id == committed_->topology.cluster_id &&
         record->epoch < committed_->record.epoch;
}

const MemberNews* Membership::NewsOf(NodeId node) const {
  if (node == options_.self) return &own_news_;
  const auto peer = peers_.find(node);
  return peer == peers_.end() || !peer->second.news ? nullptr : &*peer->second.news;
}

bool Membership::SomebodyHoldsKeys() const {
  return std::ranges::any_of(known_->topology.members, [this](const TopologyMember& member) {
    const MemberNews* const news = NewsOf(member.node);
    return news != nullptr && news->holds_keys;
  });
}

// All have told that they hold no keys, so that nothing would have to move. What the one who goes
// holds, and those who are gone, is not asked for.
bool Membership::IsKnownEmpty(NodeId without) const {
  return std::ranges::all_of(known_->topology.members, [&](const TopologyMember& member) {
    const MemberNews* const news = NewsOf(member.node);
    return member.gone || member.node == without || (news != nullptr && !news->holds_keys);
  });
}

// Another one, which is not there any more.
const TopologyMember* Membership::WhoseAddressItHas(const TopologyMember& asks) const {
  if (FindMember(known_->topology, asks.node) != nullptr) return nullptr;
  const auto other = std::ranges::find_if(known_->topology.members, [&](const auto& member) {
    return !member.gone && member.node != asks.node && member.address == asks.address;
  });
  return other == known_->topology.members.end() ? nullptr : &*other;
}

std::string Membership::WhyNot(const JoinRequest& request) const {
  if (request.node == options_.self) return "two nodes have its id, its data directory was copied";
  if (request.holds_keys) {
    return "it holds keys itself; a node joins empty: start it on a new data directory";
  }
  const Topology& topology = committed_->topology;
  if (request.ring_hash != topology.ring_hash) {
    return "its ring-hash is " + std::string(NameOf(request.ring_hash)) +
           ", and the cluster was created with " + std::string(NameOf(topology.ring_hash));
  }
  if (topology.members.size() >= Ring::kMaxMembers) return "the cluster is full";
  std::vector<std::string_view> regions = {request.region};
  for (const auto& [node, pending] : pending_) regions.push_back(pending.member.region);
  if (std::string reason = WhyNotRegions(topology, regions); !reason.empty()) return reason;
  for (const TopologyMember& member : topology.members) {
    const bool is_there = member.node == options_.self || IsLinked(member.node);
    if (!member.gone && member.address == request.address && is_there) {
      return "it says that it is at " + Text(member.address) + ", where node " + Text(member.node) +
             " is; give it a cluster-announce-bus-ip of its own, or none";
    }
  }
  return {};
}

bool Membership::MayOwnAtOnce(const TopologyMember& asks) const {
  return FindMember(known_->topology, asks.node) == nullptr &&
         (options_.auto_commit != AutoCommit::kNo || MissingOwners(known_->topology) > 0 ||
          WhoseAddressItHas(asks) != nullptr);
}

// As a member, from what it says of itself. `empty`: the cluster is.
TopologyMember Membership::LetIn(const TopologyMember& asks, bool empty) const {
  TopologyMember member = asks;
  // What a member is to hold is not its own to say.
  if (const TopologyMember* const before = FindMember(known_->topology, asks.node)) {
    member = *before;
    member.address = asks.address;
    return member;
  }
  const TopologyMember* const place = WhoseAddressItHas(asks);
  if (place != nullptr && place->region == asks.region &&
      (place->weight > 0 || place->planned_weight)) {
    // The same machine with another disk.
    member.weight = place->weight;
    member.planned_weight = place->planned_weight;
    return member;
  }
  const bool owns = options_.auto_commit == AutoCommit::kYes ||
                    (options_.auto_commit == AutoCommit::kWhenEmpty && empty);
  if (!owns) member.planned_weight = std::exchange(member.weight, 0);
  return member;
}

void Membership::OnPassedOn(const JoinRequest& request, int64_t now_us) {
  if (!committed_ || !formed() || request.cluster_id != committed_->topology.cluster_id) return;
  const bool member = FindMember(committed_->topology, request.node) != nullptr;
  if (request.boot_nonce == 0) {
    // Not its own word: where another member has found it.
    if (member && places_.Note(request.node, request.asked)) found_.push_back(request.node);
    return;
  }
  if (Proposer() == options_.self && (member || WhyNot(request).empty())) Admit(request, now_us);
}

// ---- members and what they say

NodeId Membership::Proposer() const {
  if (topology() == nullptr) return kNoNode;
  NodeId first = kNoNode;
  for (const NodeId voter : committed_->record.voters) {
    if (voter != options_.self && !IsLinked(voter)) continue;
    if (first == kNoNode) first = voter;
    // One whose disk is full could not keep what it proposes.
    const MemberNews* const news = NewsOf(voter);
    if (news == nullptr || news->trouble.empty()) return voter;
  }
  return first;
}

void Membership::PeerUp(NodeId node) {
  peers_[node].linked = true;
  TellNews(node);
  TellPlaces(node);
}

void Membership::PeerDown(NodeId node) {
  Peer& peer = peers_[node];
  peer.linked = false;
  // What it held it still holds, until it says otherwise; what was on its way to it may be lost.
  if (peer.news) peer.news->arrived.clear();
}

void Membership::TellNews(NodeId to) {
  if (topology() != nullptr) outputs_.emplace_back(Tell{.to = to, .news = own_news_});
}

void Membership::TellAll() {
  for (const auto& [node, peer] : peers_) {
    if (peer.linked) TellNews(node);
  }
}

// What the node said of itself before it knew the topology.
void Membership::TakeBackReport(const Topology& adopted, uint64_t known_epoch) {
  const auto is_new = [&](uint64_t epoch) { return epoch > known_epoch; };
  if (std::ranges::none_of(adopted.epochs, is_new)) return;
  std::erase_if(own_news_.arrived,
                [&](Partition partition) { return is_new(adopted.epochs[partition]); });
  own_news_.drained = false;
  own_news_.trouble.clear();
}

void Membership::OnNews(NodeId from, const MemberNews& news, int64_t now_us) {
  if (!register_) return;
  peers_[from].news = news;
  register_->HeardOf(from, news.epoch);
  DrainRegister(now_us);
}

void Membership::KnowsMore(NodeId node, int64_t now_us) {
  if (!register_) return;
  register_->HeardOf(node, register_->chosen().epoch + 1);
  DrainRegister(now_us);
}

void Membership::OnRegister(NodeId from, const RegisterMessage& message, int64_t now_us) {
  if (!register_) return;
  register_->On(from, message, now_us);
  DrainRegister(now_us);
}

// Of who carries it with a question or an answer, whose secret is ours.
void Membership::LearnRecord(NodeId from, const std::string& bytes, int64_t now_us) {
  if (!register_) return;
  const auto record = DecodeChosen(bytes);
  if (!record || record->epoch <= register_->chosen().epoch) return;
  const auto topology = DecodeTopology(record->bytes);
  if (!topology || topology->cluster_id != known_->topology.cluster_id) return;
  register_->On(from, RegisterMessage(Chosen{*record}), now_us);
  DrainRegister(now_us);
}

// ---- changes

// What is built on is what is stored here and what the register has.
bool Membership::IsReadyToPropose() const {
  return formed() && committed_ && !register_->is_proposing() &&
         committed_->record == register_->chosen();
}

bool Membership::CanPropose() const {
  return IsReadyToPropose() && Proposer() == options_.self;
}

void Membership::Propose(Topology next, int64_t now_us) {
  const Record& before = register_->chosen();
  const uint64_t epoch = before.epoch + 1;
  StampEpochs(known_->topology, next, epoch);
  register_->Propose(
      {.epoch = epoch, .voters = VotersOf(next, before.voters), .bytes = EncodeTopology(next)},
      now_us);
}

void Membership::ForgetPending(int64_t now_us) {
  std::erase_if(pending_, [&](const auto& entry) {
    const TopologyMember* const member = FindMember(known_->topology, entry.first);
    const bool done = member != nullptr && member->address == entry.second.member.address;
    return done || now_us - entry.second.last_us > kStillAsksUs;
  });
}

// Somebody has not told yet whether it holds keys, as it has only just come: if it holds none, who
// asks can be given its share at once.
bool Membership::MayBeFoundEmpty(int64_t now_us) const {
  if (SomebodyHoldsKeys()) return false;
  return std::ranges::any_of(pending_, [&](const auto& entry) {
    const Pending& pending = entry.second;
    return MayOwnAtOnce(pending.member) && now_us - pending.first_us < kTellWithinUs;
  });
}

void Membership::ProposeDue(int64_t now_us) {
  if (!formed()) return;
  const auto own = NewOwnAddress();
  if (own && CanPropose() && !pending_.contains(options_.self)) {
    Admit(RequestTo(*own, 0), now_us);
  }
  ForgetPending(now_us);
  if (now_us < propose_not_before_us_ || !CanPropose()) return;
  const Pending* first = nullptr;
  for (const auto& [node, pending] : pending_) {
    if (!IsThere(pending).value_or(false)) continue;
    if (first == nullptr || pending.first_us < first->first_us) first = &pending;
  }
  if (first == nullptr || now_us - first->first_us < options_.gather_us) return;
  // What somebody at whose address another is now had is gone with it.
  const TopologyMember* const place = WhoseAddressItHas(first->member);
  const bool empty = IsKnownEmpty(place == nullptr ? kNoNode : place->node);
  if (!empty && MayBeFoundEmpty(now_us)) {
    propose_not_before_us_ = now_us + options_.ask_every_us;
    return;
  }
  std::vector<TopologyMember> members;
  members.reserve(pending_.size());
  for (const auto& [node, pending] : pending_) {
    if (IsThere(pending).value_or(false)) members.push_back(LetIn(pending.member, empty));
  }
  const Placing placing =
      empty && known_->topology.moves.empty() ? Placing::kAtOnce : Placing::kByMoves;
  const Topology next = With(known_->topology, members, placing);
  Propose(WithEnoughOwners(next, MembersAway(), placing), now_us);
}

std::set<NodeId> Membership::MembersAway() const {
  std::set<NodeId> away;
  for (const TopologyMember& member : known_->topology.members) {
    if (!IsReached(member.node)) away.insert(member.node);
  }
  return away;
}

// Members that have joined before there were too few owners.
void Membership::ProposeEnoughOwners(int64_t now_us) {
  if (!CanPropose() || MissingOwners(known_->topology) == 0) return;
  const bool at_once = IsKnownEmpty() && known_->topology.moves.empty();
  Topology next = WithEnoughOwners(known_->topology, MembersAway(),
                                   at_once ? Placing::kAtOnce : Placing::kByMoves);
  if (next == known_->topology) return;
  Say("there are fewer than " + std::to_string(next.n) +
      " copies of each key: members that waited for CLUSTER COMMIT get their share now");
  Propose(std::move(next), now_us);
}

void Membership::DrainRegister(int64_t now_us) {
  if (!register_) return;
  for (Register::Output& output : register_->TakeOutputs()) {
    if (auto* const send = std::get_if<Register::Send>(&output)) {
      outputs_.emplace_back(Talk{.to = send->to, .message = std::move(send->message)});
    } else if (std::get<Register::Outcome>(output) == Register::Outcome::kUnknown) {
      propose_not_before_us_ = now_us + options_.look_every_us;
      wanted_change_.reset();  // who wanted it may say so again
      Say("a change of the cluster's members is not agreed on: " + WhyNoMajority(), true);
    }
  }
  Decode();
}

// `next` is going to replace the known topology.
void Membership::FollowRecovery(const Topology& next, uint64_t epoch) {
  const auto stays_in = [this](const Topology& topology) {
    const TopologyMember* const self = FindMember(topology, options_.self);
    return self != nullptr && !self->gone;
  };
  const bool has_recovered = stays_in(known_->topology) && IsRecovery(known_->record.epoch, epoch);
  if (stays_in(next)) {
    if (has_recovered) former_.Note(known_->topology, next);
    former_.DropTaken(next);
    if (std::exchange(joins_again_, false)) met_.clear();
  } else if (has_recovered) {
    former_ = {};
    joins_again_ = options_.is_cache;
    Say("the cluster has recovered without this node", true);
  }
}

// False: the record is one that this version cannot read; the one before it stays in use.
bool Membership::Decode() {
  const Record& record = register_->chosen();
  if (known_ && known_->record == record) return true;
  auto topology = DecodeTopology(record.bytes);
  if (!topology) {
    if (std::exchange(undecodable_epoch_, record.epoch) != record.epoch) {
      Say("the cluster's topology of epoch " + std::to_string(record.epoch) +
              " cannot be read: " + topology.error(),
          true);
    }
    return false;
  }
  if (known_) FollowRecovery(*topology, record.epoch);
  known_ = Known{.record = record, .topology = *std::move(topology), .number = ++records_known_};
  has_moves_to_make_.reset();
  return true;
}

// ---- changes that an operator wants

std::string Membership::WhyNotJoin() const {
  if (HoldsKeys()) return "it holds keys; a node joins empty";
  if (!formed() || IsSingle()) return {};
  return "it is in a cluster of " + std::to_string(known_->topology.members.size()) +
         " members already";
}

bool Membership::ReachesMajority() const {
  const std::vector<NodeId>& voters = committed_->record.voters;
  const auto reached = std::ranges::count_if(
      voters, [this](NodeId voter) { return voter == options_.self || IsLinked(voter); });
  return static_cast<size_t>(reached) > voters.size() / 2;
}

bool Membership::IsReached(NodeId node) const {
  return node == options_.self || (IsLinked(node) && NewsOf(node) != nullptr);
}

// ---- why not

std::string Membership::WhyNotCommit() const {
  const Topology* const topology = this->topology();
  if (!is_formed()) return kInNone;
  if (!HasPlan(*topology) && topology->halt.empty()) return "nothing is planned";
  if (std::ranges::none_of(topology->members, &TopologyMember::weight_to_be)) {
    return "nobody would be left";
  }
  if (!ReachesMajority()) return WhyNoMajority();
  if (IsKnownEmpty() && topology->moves.empty()) return {};
  for (const TopologyMember& member : topology->members) {
    const bool takes_part =
        member.weight > 0 || member.weight_to_be() > 0 || IsOwner(*topology, member.node);
    if (takes_part && !member.gone && !IsReached(member.node)) {
      return "the member at " + Text(member.address) + " cannot be reached";
    }
    const MemberNews* const news = NewsOf(member.node);
    if (member.weight_to_be() > 0 && news != nullptr && !news->trouble.empty()) {
      return "the member at " + Text(member.address) + ": " + news->trouble;
    }
  }
  return {};
}

std::string Membership::WhyNotForget(NodeId node) const {
  const Topology* const topology = this->topology();
  if (topology == nullptr) return kInNone;
  const TopologyMember* const member = FindMember(*topology, node);
  if (member == nullptr) return kNoMember;
  if (node == options_.self) return "a node does not take itself out";
  const bool owns = member->weight > 0 || IsOwner(*topology, node);
  const MemberNews* const news = NewsOf(node);
  const bool may_hold_keys = news == nullptr || news->holds_keys;
  if (IsLinked(node) && owns) return "it is alive; stop it first";
  if (IsLinked(node) && may_hold_keys) return "it is alive and holds keys";
  if (!ReachesMajority()) return WhyNoMajority();
  if (!owns) return {};
  const bool is_last = std::ranges::none_of(topology->members, [&](const TopologyMember& other) {
    return other.node != node && other.weight > 0;
  });
  if (is_last) return "it alone owns what there is; CLUSTER COMMIT gives others a share";
  if (IsKnownEmpty(node)) return {};
  const size_t lost = PartitionsLostWith(*topology, node);
  if (lost == 0) return {};
  return std::to_string(lost) + " partitions have no other owner; what they hold would be lost";
}

std::string Membership::WhyNotLeave(NodeId node) const {
  const Topology* const topology = this->topology();
  if (topology == nullptr) return kInNone;
  const TopologyMember* const member = FindMember(*topology, node);
  if (member == nullptr) return kNoMember;
  if (member->weight_to_be() == 0) return {};  // it leaves already
  if (!IsReached(node)) return "it cannot be reached; CLUSTER FORGET takes out who is dead";
  if (!OthersAreToOwn(*topology, node)) return "nobody else would own anything";
  if (std::string reason = WhyNotLeaveHome(*topology, *member); !reason.empty()) return reason;
  return ReachesMajority() ? std::string() : WhyNoMajority();
}

std::string Membership::WhyNotReweight(NodeId node, uint32_t weight) const {
  const Topology* const topology = this->topology();
  if (topology == nullptr) return kInNone;
  if (weight < 1 || weight > kMaxWeight) {
    return "a weight is between 1 and " + std::to_string(kMaxWeight);
  }
  const TopologyMember* const member = FindMember(*topology, node);
  if (member == nullptr) return kNoMember;
  if (member->gone) return "it is gone, and on its way out";
  return ReachesMajority() ? std::string() : WhyNoMajority();
}

std::string Membership::WhyNotReplace(NodeId node, NodeId by) const {
  const Topology* const topology = this->topology();
  if (topology == nullptr) return kInNone;
  const TopologyMember* const member = FindMember(*topology, node);
  const TopologyMember* const other = FindMember(*topology, by);
  if (member == nullptr) return kNoMember;
  if (other == nullptr) return "who comes in its place is no member; it joins first";
  if (node == by) return "a member does not come in its own place";
  if (member->region != other->region) return "who comes in its place is in another region";
  if (member->weight == 0) return "it has no share that another could take";
  if (other->weight > 0 || !other->planned_weight) {
    return "who comes in its place has a share already; one that has joined and is planned takes "
           "it";
  }
  return ReachesMajority() ? std::string() : WhyNoMajority();
}

std::string Membership::WhyNotHome(const Wanted& wanted) const {
  const Topology* const topology = this->topology();
  if (topology == nullptr) return kInNone;
  return WhyNotMoveHome(*topology, wanted.region, wanted.is_forced, [this](NodeId node) {
    return IsReached(node) && Answering().contains(node);
  });
}

std::string Membership::WhyNot(const Wanted& wanted) const {
  using Kind = Wanted::Kind;
  switch (wanted.kind) {
    case Kind::kCommit: return WhyNotCommit();
    case Kind::kForget: return WhyNotForget(wanted.node);
    case Kind::kLeave: return WhyNotLeave(wanted.node);
    case Kind::kReweight: return WhyNotReweight(wanted.node, wanted.weight);
    case Kind::kReplace: return WhyNotReplace(wanted.node, wanted.by);
    case Kind::kHome:
      if (std::string reason = WhyNotHome(wanted); !reason.empty()) return reason;
      break;
    case Kind::kCopies:
    case Kind::kHalt: break;
    case Kind::kDropPlan:
      if (topology() == nullptr) return kInNone;
      if (!topology()->planned_n && std::ranges::none_of(topology()->members, IsDroppable)) {
        return "there is nothing to cancel";
      }
      break;
  }
  if (topology() == nullptr) return kInNone;
  return ReachesMajority() ? std::string() : WhyNoMajority();
}

// ---- the changes

std::string Membership::Commit(int64_t now_us) {
  const bool waits = founding_.waits() || (!formed() && !is_taken_out() && wanted_ == 0);
  if (waits) {
    founding_.BeginAlone();
    return {};
  }
  return Change({.kind = Wanted::Kind::kCommit}, now_us);
}

std::string Membership::Forget(NodeId node, int64_t now_us) {
  return Change({.kind = Wanted::Kind::kForget, .node = node}, now_us);
}

std::string Membership::Leave(NodeId node, int64_t now_us) {
  return Change({.kind = Wanted::Kind::kLeave, .node = node}, now_us);
}

std::string Membership::Reweight(NodeId node, uint32_t weight, int64_t now_us) {
  return Change({.kind = Wanted::Kind::kReweight, .node = node, .weight = weight}, now_us);
}

std::string Membership::Replace(NodeId node, NodeId by, int64_t now_us) {
  Wanted wanted{.kind = Wanted::Kind::kReplace, .node = node, .by = by};
  const Topology* const topology = this->topology();
  const TopologyMember* const member = topology == nullptr ? nullptr : FindMember(*topology, node);
  if (member != nullptr) {
    // Of one that leaves already, what it had.
    wanted.weight = member->weight_to_be() > 0 ? member->weight_to_be() : member->weight;
  }
  return Change(wanted, now_us);
}

std::string Membership::SetCopies(uint8_t n, int64_t now_us) {
  return Change({.kind = Wanted::Kind::kCopies, .n = n}, now_us);
}

std::string Membership::SetHome(std::string_view region, bool force, int64_t now_us) {
  const Wanted wanted{
      .kind = Wanted::Kind::kHome, .region = std::string(region), .is_forced = force};
  return force && MissesMajority() ? RecoverWithHome(wanted, now_us) : Change(wanted, now_us);
}

std::string Membership::RecoverWithHome(const Wanted& wanted, int64_t now_us) {
  if (std::string reason = WhyNotHome(wanted); !reason.empty()) return reason;
  if (const auto losses = LossesOfRecovery(now_us); !losses) return losses.error();
  const Recovery recovery = RecoveryAtHand();
  const Topology next = recovery.Next(Recovery::GivesUp::kAllThatDoNotAnswer);
  if (!HasOwnerIn(next, wanted.region))
    return "no member of the region " + wanted.region + " answers";
  CarryOut(recovery, Changed(next, wanted), now_us);
  return {};
}

void Membership::SetLongestRoundTrip(int64_t round_trip_us) {
  if (register_) register_->SetRoundTrip(round_trip_us);
}

bool Membership::is_changing() const {
  return wanted_change_ || (is_formed() && committed_->record != register_->chosen());
}

std::string Membership::Cancel(int64_t now_us) {
  const Topology* const topology = this->topology();
  const bool moves = topology != nullptr && topology->halt.empty() && IsUnderWay(*topology);
  return Change({.kind = moves ? Wanted::Kind::kHalt : Wanted::Kind::kDropPlan}, now_us);
}

// The same, if it is so already.
Topology Membership::Changed(const Topology& topology, const Wanted& wanted) const {
  using Kind = Wanted::Kind;
  const bool leaves = wanted.kind == Kind::kForget;
  const NodeId without = leaves ? wanted.node : kNoNode;
  const bool somebody_owns = std::ranges::any_of(topology.members, [&](const auto& it) {
    return it.node != without && (leaves ? it.weight : it.weight_to_be()) > 0;
  });
  const bool at_once = somebody_owns && topology.moves.empty() && IsKnownEmpty(without);
  const Placing placing = at_once ? Placing::kAtOnce : Placing::kByMoves;
  const bool has_plan = HasPlan(topology) || !topology.halt.empty();
  const TopologyMember* const member = FindMember(topology, wanted.node);
  if (wanted.kind == Kind::kCommit) return has_plan ? Planned(topology, placing) : topology;
  if (leaves) {
    const bool on_its_way = member == nullptr || (member->gone && member->weight == 0);
    return on_its_way ? topology : Without(topology, wanted.node, placing);
  }
  if (wanted.kind == Kind::kHalt) {
    const bool moves = topology.halt.empty() && IsUnderWay(topology);
    return moves ? Halted(topology, std::string(kCancelled)) : topology;
  }
  if (wanted.kind == Kind::kHome) return WithHome(topology, wanted.region, wanted.is_forced);
  Topology changed = topology;
  if (wanted.kind == Kind::kCopies || wanted.kind == Kind::kDropPlan) changed.planned_n.reset();
  if (wanted.kind == Kind::kCopies && wanted.n != topology.n) changed.planned_n = wanted.n;
  for (TopologyMember& it : changed.members) {
    const bool is_it = it.node == wanted.node;
    if (wanted.kind == Kind::kDropPlan && IsDroppable(it)) {
      it.planned_weight.reset();
      it.gone = false;
    }
    if (wanted.kind == Kind::kReweight && is_it) Plan(it, wanted.weight);
    if ((wanted.kind == Kind::kLeave || wanted.kind == Kind::kReplace) && is_it) Plan(it, 0);
    if (wanted.kind == Kind::kReplace && is_it) it.gone = !IsReached(it.node);
    if (wanted.kind == Kind::kReplace && it.node == wanted.by) Plan(it, wanted.weight);
  }
  return changed;
}

std::string Membership::Change(const Wanted& wanted, int64_t now_us) {
  if (!is_formed()) return kInNone;
  if (wanted_change_) return "another change is under way";
  if (std::string reason = WhyNot(wanted); !reason.empty()) return reason;
  wanted_change_ = wanted;
  ProposeWanted(now_us);
  DrainRegister(now_us);
  return {};
}

// Until it is so: somebody else's change may get the epoch that was meant for it.
void Membership::ProposeWanted(int64_t now_us) {
  // The home may have been lost just before the operator's command, and be missed only now.
  if (wanted_change_ && wanted_change_->is_forced && MissesMajority() &&
      RecoverWithHome(Wanted(*wanted_change_), now_us).empty())
    return;
  if (!wanted_change_ || !IsReadyToPropose()) return;
  Topology next = Changed(known_->topology, *wanted_change_);
  if (next == known_->topology) return wanted_change_.reset();
  if (const std::string reason = WhyNot(*wanted_change_); !reason.empty()) {
    wanted_change_.reset();
    return Say("a change of the members came to nothing: " + reason, true);
  }
  Propose(std::move(next), now_us);
}

// ---- without a majority

std::set<NodeId> Membership::Answering() const {
  std::set<NodeId> answering;
  for (const TopologyMember& member : committed_->topology.members) {
    const bool answers = !member.gone && IsLinked(member.node) && !silent_.contains(member.node);
    if (answers || member.node == options_.self) answering.insert(member.node);
  }
  return answering;
}

// A member that is gone misses nothing: the cluster goes on without it.
bool Membership::MissesMajority() const {
  if (!is_formed() || FindMember(known_->topology, options_.self)->gone) return false;
  const std::set<NodeId> answering = Answering();
  const std::vector<NodeId>& voters = committed_->record.voters;
  const auto answer =
      std::ranges::count_if(voters, [&](NodeId it) { return answering.contains(it); });
  return static_cast<size_t>(answer) < MajorityOf(voters.size());
}

// A recovery builds on the latest record that any member at hand has acted on.
std::string Membership::WhyNotRecover() const {
  if (!is_formed()) return kInNone;
  if (FindMember(known_->topology, options_.self)->gone)
    return "the cluster has given this node up";
  if (!MissesMajority()) {
    return "most of the members that decide answer; CLUSTER FORGET takes out a member that is dead";
  }
  const auto is_ahead = [this](NodeId node) {
    const MemberNews* const news = NewsOf(node);
    return news == nullptr || news->epoch > epoch();
  };
  if (committed_->record != register_->chosen() || std::ranges::any_of(Answering(), is_ahead)) {
    return "this node is still learning of the latest change of the members; try again";
  }
  return {};
}

Recovery Membership::RecoveryAtHand() const {
  std::vector<TopologyMember> newcomers;
  for (const auto& [node, pending] : pending_) {
    const bool is_new = FindMember(known_->topology, node) == nullptr;
    if (is_new && IsThere(pending).value_or(false))
      newcomers.push_back(LetIn(pending.member, false));
  }
  return {known_->record, known_->topology, Answering(), std::move(newcomers)};
}

std::expected<std::vector<std::string>, std::string> Membership::LossesOfRecovery(
    int64_t now_us) const {
  if (std::string reason = WhyNotRecover(); !reason.empty()) return std::unexpected(reason);
  if (!majority_watch_.IsMissed(now_us)) {
    return std::unexpected(
        "this node has only just begun to miss the other members; try again in a few seconds");
  }
  for (const auto& [address, target] : targets_) {
    const TopologyMember* const member = FindMember(known_->topology, target.node);
    if (member == nullptr || member->gone || target.node == options_.self || IsLinked(target.node))
      continue;
    return std::unexpected("the member " + Text(target.node) + " still runs at " + Text(address) +
                           "; wait until it is linked, or stop it");
  }
  const Recovery recovery = RecoveryAtHand();
  const Topology next = recovery.Next(Recovery::GivesUp::kAllThatDoNotAnswer);
  if (OwningMembers(next).empty()) {
    return std::unexpected("all members that answer are leaving; start a new node first");
  }
  return recovery.Losses(next, options_.levels);
}

std::string Membership::Recover(int64_t now_us) {
  if (const auto losses = LossesOfRecovery(now_us); !losses) return losses.error();
  const Recovery recovery = RecoveryAtHand();
  CarryOut(recovery, recovery.Next(Recovery::GivesUp::kAllThatDoNotAnswer), now_us);
  return {};
}

// The other members hear of the record with this node's news, once it is stored.
void Membership::CarryOut(const Recovery& recovery, Topology next, int64_t now_us) {
  for (const std::string& loss : recovery.Losses(next, options_.levels)) {
    Say("recovers the cluster, and gives up " + loss, true);
  }
  const Chosen chosen{recovery.RecordOf(std::move(next), Random())};
  register_->On(options_.self, RegisterMessage(chosen), now_us);
  majority_watch_.SeeMajority();
  wanted_change_.reset();
  StopMoving();
  DrainRegister(now_us);
}

void Membership::WatchMajority(int64_t now_us) {
  using Remedy = MajorityWatch::Remedy;
  if (!MissesMajority()) return majority_watch_.SeeMajority();
  Remedy remedy = Remedy::kNone;
  if (options_.is_cache && WhyNotRecover().empty()) {
    if (ClusterInPlaceOfVoters()) remedy = Remedy::kJoinOtherCluster;
    if (RecoveryAtHand().HasEnoughSuccessors()) remedy = Remedy::kRecover;
  }
  const auto rank =
      std::ranges::count_if(Answering(), [this](NodeId it) { return it < options_.self; });
  majority_watch_.MissMajority(remedy, static_cast<size_t>(rank), now_us);
  if (remedy == Remedy::kNone && majority_watch_.TakeWarning(now_us)) {
    Say("the members of the cluster cannot change: " + WhyNoMajority(), true);
  }
  switch (majority_watch_.TakeDue(now_us)) {
    case Remedy::kNone: return;
    case Remedy::kJoinOtherCluster: return GiveWay(*ClusterInPlaceOfVoters(), now_us);
    case Remedy::kRecover: {
      const Recovery recovery = RecoveryAtHand();
      return CarryOut(recovery, recovery.Next(Recovery::GivesUp::kSucceeded), now_us);
    }
  }
}

// ---- moves of partitions

// There may be something to do soon. Whatever waits for an operator does not count, so that a
// cluster at rest is idle.
bool Membership::HasMovesToMake() const {
  if (!has_moves_to_make_) {
    const Topology& topology = known_->topology;
    const auto has_left = [&](const TopologyMember& member) { return HasLeft(topology, member); };
    if (topology.halt.empty()) {
      has_moves_to_make_ = !IsSettled(topology);
    } else {
      const bool lacks_copies =
          topology.halt == kCancelled && std::ranges::count(PartitionsBelowN(topology), true) > 0;
      has_moves_to_make_ = lacks_copies || !topology.moves.empty() ||
                           !topology.former_home.empty() ||
                           std::ranges::any_of(topology.members, has_left);
    }
  }
  return *has_moves_to_make_;
}

MemberStates Membership::StatesOfMembers() const {
  MemberStates states;
  for (const TopologyMember& member : known_->topology.members) {
    const MemberNews* const news = NewsOf(member.node);
    if (news == nullptr) continue;
    const auto peer = peers_.find(member.node);
    states[member.node] = {
        .linked = IsReached(member.node),
        .epoch = news->epoch,
        .drained = news->drained,
        .arrived = news->arrived,
        .trouble = news->trouble,
        .is_of_release_03 = peer != peers_.end() && peer->second.is_of_release_03};
  }
  return states;
}

std::string Membership::TextOf(NodeId node) const {
  const TopologyMember* const member = FindMember(known_->topology, node);
  return "the member at " + (member == nullptr ? "no address" : Text(member->address));
}

// ---- what goes wrong

// What a member says that something is on its way to. It need not know of that yet: whose disk is
// full cannot keep the record that says so.
std::string Membership::TroubleOfArrivals() const {
  const Topology& topology = known_->topology;
  for (const TopologyMember& member : topology.members) {
    const MemberNews* const news = NewsOf(member.node);
    if (news == nullptr || news->trouble.empty()) continue;
    const bool stops = std::ranges::any_of(
        topology.moves, [&](const Move& move) { return IsOnItsWay(topology, move, member.node); });
    if (stops) return TextOf(member.node) + ": " + news->trouble;
  }
  return {};
}

void Membership::WatchMoves(int64_t now_us) {
  const Topology& topology = known_->topology;
  std::map<Partition, MoveWatch> watches;
  std::map<NodeId, ArrivalWatch> arrivals;
  for (const Move& move : topology.moves) {
    MoveWatch watch{.epoch = topology.epochs[move.partition], .since_us = now_us};
    const auto before = move_watches_.find(move.partition);
    if (before != move_watches_.end() && before->second.epoch == watch.epoch) {
      watch = before->second;
    }
    watches.emplace(move.partition, watch);
    for (const NodeId node : move.to) {
      const MemberNews* const news = NewsOf(node);
      if (!IsOnItsWay(topology, move, node) || news == nullptr || arrivals.contains(node)) continue;
      ArrivalWatch now{
          .keys = news->keys, .bytes = news->bytes, .arrived = news->arrived, .since_us = now_us};
      const auto was = arrival_watches_.find(node);
      const bool same = was != arrival_watches_.end() && was->second.keys == now.keys &&
                        was->second.bytes == now.bytes && was->second.arrived == now.arrived;
      if (same) now.since_us = was->second.since_us;
      arrivals.emplace(node, std::move(now));
    }
  }
  move_watches_ = std::move(watches);
  arrival_watches_ = std::move(arrivals);
}

bool Membership::IsStuck(const MoveWatch& watch, int64_t now_us) const {
  return now_us - watch.since_us >= options_.move_stuck_us;
}

// Of moves that could be given up, and do not go on in `next` either: who keeps one from it.
// Adopting a step takes no time worth mentioning; what a partition holds comes in as long as it
// comes in.
std::string Membership::WhyStuck(const Topology& next, int64_t now_us) const {
  const Topology& topology = known_->topology;
  for (const Move& move : next.moves) {
    const auto watch = move_watches_.find(move.partition);
    if (move.step != MoveStep::kPrepare || watch == move_watches_.end()) continue;
    if (!IsStuck(watch->second, now_us)) continue;
    for (const NodeId node : HoldersOf(topology, move)) {
      const TopologyMember* const member = FindMember(topology, node);
      const MemberNews* const news = NewsOf(node);
      const bool is_gone = member == nullptr || member->gone;
      const bool adopted = news != nullptr && news->epoch >= watch->second.epoch;
      if (!adopted && !is_gone) return TextOf(node) + " does not take part";
    }
    for (const auto& [node, arrival] : arrival_watches_) {
      const bool waits = IsOnItsWay(topology, move, node) &&
                         !std::ranges::binary_search(arrival.arrived, move.partition);
      if (waits && now_us - arrival.since_us >= options_.move_stuck_us) {
        return "what is on its way to " + TextOf(node) + " does not arrive";
      }
    }
  }
  return {};
}

// ---- what goes on

// Working it out takes a while, and from the same record it comes to the same.
const OwnerTable& Membership::OwnersToBe() {
  const Topology& topology = known_->topology;
  std::vector<Member> owning = OwningMembers(topology);
  if (!move_target_ || move_target_->owning != owning || move_target_->n != topology.n ||
      move_target_->halt != topology.halt) {
    move_target_ = MoveTarget{.owning = std::move(owning),
                              .n = topology.n,
                              .halt = topology.halt,
                              .epoch = known_->record.epoch,
                              .table = MovesLeadTo(topology)};
  }
  return move_target_->table;
}

std::optional<Topology> Membership::NextStep(const MemberStates& states) {
  const MoveOptions options{.at_once = options_.moves_at_once, .levels = options_.levels};
  auto next = NextMoves(known_->topology, OwnersToBe(), states, options);
  const bool is_old = move_target_->epoch < known_->record.epoch;
  if (next || !known_->topology.moves.empty() || !is_old) return next;
  move_target_.reset();
  return NextMoves(known_->topology, OwnersToBe(), states, options);
}

void Membership::SayProgress(const Topology& next) {
  if (said_that_it_moves_ || next.moves.empty()) return;
  said_that_it_moves_ = true;
  size_t partitions = 0;
  for (size_t i = 0; i < kPartitions; ++i) {
    const auto partition = static_cast<Partition>(i);
    if (!std::ranges::is_permutation(RowOf(known_->topology.owners, partition),
                                     RowOf(OwnersToBe(), partition))) {
      ++partitions;
    }
  }
  Say("moves partitions: " + std::to_string(partitions) + " of them come to other owners");
}

void Membership::StopMoving() {
  move_target_.reset();
  move_watches_.clear();
  arrival_watches_.clear();
  said_that_it_moves_ = false;
}

bool Membership::IsToGatherMore(const Topology& next, int64_t now_us) const {
  if (now_us - moved_us_ >= options_.gather_moves_us) return false;
  const Steps steps = StepsTo(known_->topology, next);
  const size_t few = std::min(options_.moves_per_step, options_.moves_at_once / 4);
  return steps.left > 0 && steps.taken < few;
}

// Moves that were given up for another reason than that an operator wanted it.
void Membership::GoOnDue(int64_t now_us) {
  const Topology& topology = known_->topology;
  const bool waits = !topology.halt.empty() && topology.halt != kCancelled;
  if (!waits || IsPlanted(Mutation::kStaysHalted)) return halt_watch_.GoesOn();
  if (!halt_watch_.IsOver(now_us)) return;
  Topology next = topology;
  next.halt.clear();
  Say("partitions are moved again, after: " + topology.halt);
  Propose(std::move(next), now_us);
}

void Membership::MoveDue(int64_t now_us) {
  if (!formed() || Proposer() != options_.self) {
    halt_watch_.GoesOn();
    return StopMoving();
  }
  if (CanPropose()) GoOnDue(now_us);
  if (!CanPropose()) return;
  const Topology& topology = known_->topology;
  if (!HasMovesToMake()) {
    const bool has_moved = said_that_it_moves_ && topology.halt.empty();
    if (has_moved) Say("all partitions are where they are to be");
    if (has_moved) halt_watch_.Ended();
    return StopMoving();
  }
  if (now_us < next_move_us_) return;
  next_move_us_ = now_us + options_.move_every_us;
  WatchMoves(now_us);
  auto next = NextStep(StatesOfMembers());
  std::string trouble = TroubleOfArrivals();
  if (trouble.empty()) trouble = WhyStuck(next ? *next : topology, now_us);
  if (!trouble.empty()) {
    Say("partitions are not moved for now: " + trouble +
            "; that goes on by itself, or at once with CLUSTER COMMIT",
        true);
    return Propose(Halted(topology, trouble), now_us);
  }
  if (!next || IsToGatherMore(*next, now_us)) return;
  moved_us_ = now_us;
  SayProgress(*next);
  Propose(*std::move(next), now_us);
}

// ---- this node

// A node that was found where the record has it stays there. That of a cluster of one may be a name
// that leads nowhere for others.
NodeAddress Membership::OwnAddress() const {
  if (!options_.address.host.empty()) return options_.address;
  if (formed() && !IsSingle()) {
    const NodeAddress& recorded = FindMember(known_->topology, options_.self)->address;
    const auto target = targets_.find(recorded);
    if (target != targets_.end() && target->second.found == Found::kSelf) return recorded;
  }
  if (!self_found_.host.empty()) return self_found_;
  const bool listens_at_one = !options_.listens_at.empty();
  return {.host = listens_at_one ? options_.listens_at : seen_host_, .port = options_.address.port};
}

// What the record is to say of it instead of what it does; nullopt: nothing else, or it is not
// known yet.
std::optional<NodeAddress> Membership::NewOwnAddress() const {
  if (!formed()) return std::nullopt;
  const NodeAddress& recorded = FindMember(known_->topology, options_.self)->address;
  if (options_.address.host.empty() && !IsSingle()) {
    const auto target = targets_.find(recorded);
    if (target == targets_.end() || !target->second.tried) return std::nullopt;
  }
  NodeAddress own = OwnAddress();
  if (own.host.empty() || own == recorded) return std::nullopt;
  return own;
}

// It is not where the record has it, and does not know where it is.
bool Membership::IsLost() const {
  if (!self_found_.host.empty() || !seen_host_.empty()) return false;  // cheaper than OwnAddress
  if (!formed() || IsSingle() || !OwnAddress().host.empty()) return false;
  const auto target = targets_.find(FindMember(known_->topology, options_.self)->address);
  return target != targets_.end() && target->second.tried;
}

void Membership::FoundSelf(const NodeAddress& at) {
  const bool was_given = std::ranges::find(options_.seeds, at) != options_.seeds.end() ||
                         std::ranges::find(met_, at) != met_.end();
  if (was_given) self_found_ = at;
}

// To the one that proposes changes, until the record follows.
void Membership::TellOwnAddress(int64_t now_us) {
  const auto own = NewOwnAddress();
  if (!own || topology() == nullptr || ReachesMajority()) {
    apart_since_us_ = -1;
    said_apart_ = false;
    const NodeId proposer = Proposer();
    if (own && proposer != kNoNode && proposer != options_.self) {
      outputs_.emplace_back(PassOn{.to = proposer, .request = RequestTo(*own, 0)});
    }
    return;
  }
  if (apart_since_us_ < 0) apart_since_us_ = now_us;
  if (now_us - apart_since_us_ < kApartForUs || std::exchange(said_apart_, true)) return;
  Say("the new address " + Text(*own) + " of this node cannot be agreed on yet: " + WhyNoMajority(),
      true);
}

JoinRequest Membership::RequestTo(const NodeAddress& to, uint64_t nonce) const {
  NodeAddress address = OwnAddress();
  // It is where the record has it until it knows better. Whoever is asked sees where it is.
  const bool is_sure = !formed() || IsSingle() || !options_.address.host.empty() || NewOwnAddress();
  if (!is_sure) address.host.clear();
  return {.nonce = nonce,
          .node = options_.self,
          .boot_nonce = IsInvited(to) ? 0 : options_.boot_nonce,
          .cluster_id = formed() ? known_->topology.cluster_id : wanted_,
          .holds_keys = HoldsKeys(),
          .asked = to,
          .address = address,
          .zone = options_.zone,
          .weight = options_.weight,
          .record = topology() == nullptr ? std::string()
                                          : EncodeRegisterMessage(Chosen{committed_->record}),
          .ring_hash = options_.ring_hash,
          .region = options_.region};
}

// ---- the others

std::vector<NodeAddress> Membership::PlacesOf(NodeId node) const {
  const auto found = places_.Of(node);
  std::vector<NodeAddress> places(found.begin(), found.end());
  if (IsPlanted(Mutation::kDialsRecordOnly)) places.clear();
  const TopologyMember* const member = known_ ? FindMember(known_->topology, node) : nullptr;
  const bool is_listed =
      member == nullptr || std::ranges::find(places, member->address) != places.end();
  if (!is_listed) places.push_back(member->address);
  return places;
}

// Others may miss it, and not know where to look.
void Membership::FoundMember(NodeId node, const NodeAddress& at) {
  if (!formed() || node == options_.self || at.host.empty()) return;
  const TopologyMember* const member = FindMember(known_->topology, node);
  if (member == nullptr || !places_.Note(node, at)) return;
  found_.push_back(node);
  if (at == member->address) return;
  for (const auto& [to, peer] : peers_) {
    if (peer.linked && to != node) TellPlace(to, *member, at);
  }
}

// The node was found where it was `asked`. A member of an earlier version reads that it is where
// the record has it.
void Membership::TellPlace(NodeId to, const TopologyMember& member, const NodeAddress& at) {
  outputs_.emplace_back(PassOn{.to = to,
                               .request = {.nonce = 0,
                                           .node = member.node,
                                           .boot_nonce = 0,
                                           .cluster_id = known_->topology.cluster_id,
                                           .asked = at,
                                           .address = member.address,
                                           .zone = member.zone,
                                           .weight = std::max(member.weight, 1U),
                                           .record = {}}});
}

void Membership::TellPlaces(NodeId to) {
  if (!formed()) return;
  for (const TopologyMember& member : known_->topology.members) {
    const auto places = places_.Of(member.node);
    if (member.node == to || places.empty() || places.front() == member.address) continue;
    TellPlace(to, member, places.front());
  }
}

// ---- a node is recorded only where it has been reached

bool Membership::IsAwaited(const NodeAddress& address) const {
  return std::ranges::any_of(pending_, [&](const auto& entry) {
    return entry.second.member.address == address && !IsThere(entry.second).value_or(false);
  });
}

// An operator has said so to a member, and no member is there yet.
bool Membership::IsInvited(const NodeAddress& address) const {
  return std::ranges::find(met_, address) != met_.end() && formed() && !IsSingle() &&
         FindMember(known_->topology, targets_.at(address).node) == nullptr;
}

// `looked_for`: as IsLookedFor says.
bool Membership::IsAsked(const NodeAddress& address, bool looked_for) const {
  if (looked_for || IsAwaited(address) || IsInvited(address)) return true;
  if (former_.by_address().contains(address)) return true;
  // Whether this node is where the record has it is found out once.
  return options_.address.host.empty() && !targets_.at(address).tried &&
         FindMember(known_->topology, options_.self)->address == address;
}

// nullopt: it is not known yet. Two that listen at one address, or one whose address is another's,
// are found out so. Not every network leads a node back to itself.
std::optional<bool> Membership::IsThere(const Pending& pending) const {
  if (IsPlanted(Mutation::kRecordsUnreached)) return true;
  const auto target = targets_.find(pending.member.address);
  if (target == targets_.end() || target->second.over_us < pending.first_us) return std::nullopt;
  const NodeId found = target->second.node;
  return found == pending.member.node || (found == kNoNode && pending.member.node == options_.self);
}

std::string Membership::WhyNotThere(const JoinRequest& request) const {
  const auto pending = pending_.find(request.node);
  if (pending == pending_.end() || IsThere(pending->second).value_or(true)) return {};
  const NodeAddress& address = pending->second.member.address;
  const NodeId found = targets_.at(address).node;
  if (found == kNoNode) {
    return "it cannot be reached at " + Text(address) +
           "; cluster-announce-bus-ip and cluster-announce-bus-port say where it can";
  }
  return "it says that it is at " + Text(address) + ", where node " + Text(found) +
         " answers; give it a cluster-announce-bus-ip of its own, or none";
}

void Membership::Admit(const JoinRequest& request, int64_t now_us) {
  const auto [at, is_new] = pending_.try_emplace(request.node);
  Pending& pending = at->second;
  if (is_new || pending.member.address != request.address) {
    pending.first_us = now_us;
    targets_[request.address].next_us = now_us;
  }
  pending.member = MemberOf(request);
  pending.request = request;
  pending.last_us = now_us;
  PassOnFound(request.address);
}

// To who proposes, once it has been reached from here.
void Membership::PassOnFound(const NodeAddress& at) {
  const NodeId proposer = Proposer();
  if (proposer == kNoNode || proposer == options_.self) return;
  for (const auto& [node, pending] : pending_) {
    if (pending.member.address != at || !IsThere(pending).value_or(false)) continue;
    outputs_.emplace_back(PassOn{.to = proposer, .request = pending.request});
  }
}

// ---- what a change waits for

std::string Membership::WhyNoMajority() const {
  const std::set<NodeId> answering = Answering();
  std::vector<std::string> away;
  for (const NodeId voter : committed_->record.voters) {
    const TopologyMember* const member = FindMember(committed_->topology, voter);
    if (answering.contains(voter) || member == nullptr) continue;
    away.push_back(Text(member->address));
  }
  if (away.size() == 1) {
    return "it needs the member at " + away.front() +
           ", which does not answer; start it, or see CLUSTER RECOVER if its data are lost";
  }
  return std::to_string(away.size()) + " of the " +
         std::to_string(committed_->record.voters.size()) +
         " members that decide do not answer: " + AsList(away) +
         "; start them, or see CLUSTER RECOVER if their data are lost";
}

}  // namespace cartwheel::cluster
