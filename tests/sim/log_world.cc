#include "tests/sim/log_world.h"

#include <algorithm>
#include <array>
#include <bitset>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/team/team_log.h"
#include "tests/random.h"

namespace cartwheel::sim {
namespace log_world {
namespace {

using cluster::LogIndex;
using cluster::NodeId;
using cluster::TeamLog;
using cluster::Term;

constexpr size_t kTeams = 2;
constexpr size_t kMostNodes = 7;
constexpr size_t kMostDecisions = 512;
// A set of decisions, by their numbers. An entry of a log is such a number in decimal.
using Decisions = std::bitset<kMostDecisions>;

NodeId IdOf(size_t node) {
  return NodeId{node + 1};
}
size_t PlaceOf(NodeId node) {
  return static_cast<size_t>(node) - 1;
}

// What was decided, and what the properties say about it.
class Judge {
 public:
  bool is_full() const { return decisions_.size() == kMostDecisions; }
  size_t Decide(Term term, bool writes, const Decisions& seen) {
    decisions_.push_back({term, writes, seen, acknowledged_});
    return decisions_.size() - 1;
  }
  void Acknowledge(size_t number) {
    acknowledged_[number] = decisions_[number].writes;
    Last(number);
  }
  // A replica has its effects, or a client its reply. What it has seen lasts with it.
  void Last(size_t number) {
    if (lasting_[number]) return;
    lasting_.set(number);
    const Decision& own = decisions_[number];
    if ((own.acknowledged_before & ~own.seen).any())
      Fail("D1 a decision sees every acknowledged one", number);
    for (size_t i = 0; i < decisions_.size(); ++i) {
      const Decision& other = decisions_[i];
      if (own.seen[i]) Last(i);
      if (own.seen[i] && other.term > own.term) Fail("L6 terms grow", number);
      if (i != number && lasting_[i] && own.writes && other.writes && !own.seen[i] &&
          !other.seen[number])
        Fail("D2 of two decisions that last, one has seen the other", number);
    }
  }
  void Fail(const std::string& rule, size_t number) {
    if (violations_.empty()) violations_.push_back({rule, "", "at " + std::to_string(number)});
  }

  const Decisions& acknowledged() const { return acknowledged_; }
  const Violations& violations() const { return violations_; }

 private:
  struct Decision {
    Term term;
    bool writes;
    Decisions seen;
    Decisions acknowledged_before;
  };
  std::vector<Decision> decisions_;
  Decisions acknowledged_;  // of those that write
  Decisions lasting_;
  Violations violations_;
};

// What the members have agreed on in an epoch.
struct Topology {
  size_t team = 0;      // that has the partition
  uint64_t since = 0;   // the epoch since which it has
  bool leaves = false;  // for the other team
};

// A node's part in one team.
struct Owner {
  struct Waiting {
    size_t decision;
    Term term;
    LogIndex index;
  };
  std::optional<TeamLog> log;
  cluster::LogState stored;
  std::map<size_t, Decisions> replicas_of_voters;  // as their promises showed them
  Term caught_up = cluster::kNoTerm;
  std::vector<Waiting> waiting;
};

struct Node {
  std::map<size_t, Owner> owners;  // by team
  Decisions replica;
  uint64_t epoch = 0;
  uint64_t inherited = 0;                    // the epoch whose seal it has got
  bool rebuilds = false;                     // after the loss of its disk
  std::array<uint64_t, kMostNodes> links{};  // by peer: the number of the connection, or 0
};

struct Packet {
  size_t from;
  size_t to;
  uint64_t link;
  size_t team;
  cluster::LogMessage message;
  std::vector<std::string> entries;  // those of the message
  Decisions replica;                 // of the sender
};

std::vector<std::string_view>* EntriesOf(cluster::LogMessage& message) {
  if (auto* const promise = std::get_if<cluster::LogPromise>(&message)) return &promise->entries;
  auto* const append = std::get_if<cluster::LogAppend>(&message);
  return append == nullptr ? nullptr : &append->entries;
}

class World {
 public:
  explicit World(uint64_t seed) : random_(seed) {
    for (size_t team = 0; team < kTeams; ++team) {
      std::set<size_t> owners;
      const size_t size = std::array<size_t, 10>{1, 2, 3, 3, 3, 3, 4, 5, 5, 5}[random_.Below(10)];
      while (owners.size() < size) owners.insert(random_.Below(kMostNodes));
      teams_.at(team).assign(owners.begin(), owners.end());
      for (const size_t node : owners) nodes_.at(node).owners[team];
    }
    for (size_t node = 0; node < kMostNodes; ++node) Restart(node);
    Reconnect(side_.set());
  }

  WorldResult Run() {
    for (int step = 0; step < 1500 && judge_.violations().empty(); ++step) {
      random_.Below(1000) < faults_ ? Break() : Work();
    }
    if (judge_.violations().empty()) CheckMajorityDecides();
    if (judge_.violations().empty()) CheckAllRecover();
    result_.violations = judge_.violations();
    return result_;
  }

 private:
  using Side = std::bitset<kMostNodes>;

  uint64_t epoch() const { return topologies_.size() - 1; }
  size_t AnyTeam() { return random_.Percent(75) ? topologies_.back().team : random_.Below(kTeams); }
  size_t AnyOwner(size_t team) { return teams_.at(team)[random_.Below(teams_.at(team).size())]; }
  TeamLog& LogOf(size_t node, size_t team) { return *nodes_.at(node).owners.at(team).log; }

  // ---- what a server does

  void Work() {
    const size_t team = AnyTeam();
    const size_t node = AnyOwner(team);
    const uint64_t dice = random_.Below(100);
    if (dice < 65) return DeliverAny();
    if (dice < 90 && LogOf(node, team).coordinates()) {
      dice < 85 ? Decide(node, team, random_.Percent(80)) : LogOf(node, team).Heartbeat();
      HandOver(node, team);
    } else if (dice == 90) {
      Repair(node, random_.Below(kMostNodes));
    } else if (dice == 91 && random_.Percent(30)) {
      Rebuild(node);
    } else if (dice > 95 && moves_) {
      Move(random_.Below(kMostNodes));
    }
    EndTurn(node);
  }

  void TakeOver(size_t node, size_t team, Term above) {
    TeamLog& log = LogOf(node, team);
    if (!log.MayTakeOver()) return;
    nodes_.at(node).owners.at(team).replicas_of_voters.clear();
    log.TakeOver(std::max(above, log.highest_term()) + 1);
    highest_term_ = std::max(highest_term_, log.highest_term());
    EndTurn(node);
  }

  void CatchUp(Node& node, Owner& owner) {
    if (std::exchange(owner.caught_up, owner.log->term()) == owner.log->term()) return;
    for (const NodeId voter : owner.log->voters())
      node.replica |= owner.replicas_of_voters.at(PlaceOf(voter));
  }

  // The team has other partitions too. Their entries are empty here.
  void Decide(size_t at, size_t team, bool writes) {
    Node& node = nodes_.at(at);
    Owner& owner = node.owners.at(team);
    const Topology& known = topologies_[node.epoch];
    if (known.team != team || known.leaves || !owner.log->MayDecideSince(known.since) ||
        judge_.is_full())
      return void(owner.log->Add({}));
    CatchUp(node, owner);
    Decisions seen = node.replica;
    for (const std::string& entry : owner.log->state().log.entries) {
      if (!entry.empty()) seen.set(std::stoul(entry));
    }
    const size_t decision = judge_.Decide(owner.log->term(), writes, seen);
    const LogIndex index = owner.log->Add(writes ? std::to_string(decision) : "");
    owner.waiting.push_back({decision, owner.log->term(), index});
    ++result_.operations;
  }

  void EndTurn(size_t at) {
    Node& node = nodes_.at(at);
    for (auto& [team, owner] : node.owners) {
      TeamLog& log = *owner.log;
      while (const auto entry = log.NextChosen()) {
        if (entry->empty()) continue;
        const size_t decision = std::stoul(std::string(*entry));
        node.replica.set(decision);
        judge_.Last(decision);
      }
      if (const cluster::LogState* const state = log.TakeUnsaved()) owner.stored = *state;
      std::erase_if(owner.waiting, [&](const Owner::Waiting& each) {
        if (!log.coordinates() || log.term() != each.term) return ++result_.uncertain > 0;
        if (log.state().applied < each.index) return false;
        judge_.Acknowledge(each.decision);
        return ++result_.acknowledged > 0;
      });
      for (auto& [to, message, is_whole_log] : log.TakeMessages()) {
        Packet packet{at, PlaceOf(to), node.links.at(PlaceOf(to)), team, message, {}, node.replica};
        if (const auto* const entries = EntriesOf(message))
          packet.entries.assign(entries->begin(), entries->end());
        packets_.push_back(std::move(packet));
      }
    }
  }

  void Repair(size_t from, size_t to) {
    const size_t decision = random_.Below(result_.operations + 1) % kMostDecisions;
    if (nodes_.at(from).replica[decision]) nodes_.at(to).replica.set(decision);
  }

  void Rebuild(size_t at) {
    Node& node = nodes_.at(at);
    Decisions all;
    for (const auto& [team, owner] : node.owners) {
      for (const size_t other : teams_.at(team)) {
        if (other != at && !AreLinked(at, other)) return;
        all |= nodes_.at(other).replica;
      }
    }
    if (!std::exchange(node.rebuilds, false)) return;
    node.replica = all;
    for (auto& [team, owner] : node.owners) owner.log->NoteComplete();
  }

  // ---- the partition changes its team

  void Move(size_t node) {
    const Topology last = topologies_.back();
    const std::vector<size_t>& heirs = teams_.at(1 - last.team);
    const auto has_inherited = [&](size_t heir) { return nodes_.at(heir).inherited == epoch(); };
    if (!last.leaves) {
      if (random_.Percent(10)) topologies_.push_back({last.team, last.since, true});
    } else if (std::cmp_greater_equal(std::ranges::count_if(heirs, has_inherited),
                                      cluster::MajorityOf(heirs.size()))) {
      topologies_.push_back({1 - last.team, epoch() + 1, false});
    } else if (random_.Percent(3)) {
      topologies_.push_back({last.team, last.since, false});
    }
    for (size_t each = 0; each < kMostNodes; ++each) {
      if (each == node || (side_[each] && random_.Percent(30))) Adopt(each);
    }
  }

  void Adopt(size_t at) {
    nodes_.at(at).epoch = epoch();
    for (auto& [team, owner] : nodes_.at(at).owners) owner.log->SetEpoch(epoch());
    EndTurn(at);
  }

  void HandOver(size_t at, size_t team) {
    Node& node = nodes_.at(at);
    Owner& owner = node.owners.at(team);
    const Topology& known = topologies_[node.epoch];
    if (known.team != team || !known.leaves || !owner.log->MayDecideSince(known.since) ||
        !owner.log->IsSealed(node.epoch))
      return;
    CatchUp(node, owner);
    const Term term = owner.log->term();
    const size_t heir = AnyOwner(1 - team);
    nodes_.at(heir).replica |= node.replica;
    nodes_.at(heir).inherited = std::max(nodes_.at(heir).inherited, node.epoch);
    LogOf(heir, 1 - team).Inherit(term);
    EndTurn(heir);
  }

  // ---- the network

  bool AreLinked(size_t a, size_t b) const {
    return nodes_.at(a).links.at(b) != 0 && nodes_.at(a).links.at(b) == nodes_.at(b).links.at(a);
  }

  void SetLink(size_t at, size_t peer, uint64_t link) {
    nodes_.at(at).links.at(peer) = link;
    for (auto& [team, owner] : nodes_.at(at).owners)
      link == 0 ? owner.log->PeerDown(IdOf(peer)) : owner.log->PeerUp(IdOf(peer));
  }

  // Links that the side has are as good as new. The other nodes notice nothing.
  void Reconnect(const Side& side, bool renews = false) {
    for (size_t a = 0; a < kMostNodes; ++a) {
      for (size_t b = 0; b < a; ++b) {
        if (!side[a] || !side[b] || (AreLinked(a, b) && !renews)) continue;
        SetLink(a, b, ++last_link_);
        SetLink(b, a, last_link_);
      }
    }
  }

  void Deliver(Packet packet) {
    Node& node = nodes_.at(packet.to);
    if (node.links.at(packet.from) != packet.link) return;
    if (auto* const entries = EntriesOf(packet.message))
      entries->assign(packet.entries.begin(), packet.entries.end());
    Owner& owner = node.owners.at(packet.team);
    const auto* const promise = std::get_if<cluster::LogPromise>(&packet.message);
    if (promise != nullptr && promise->term == owner.log->state().promised)
      owner.replicas_of_voters[packet.from] = packet.replica;
    owner.log->On(IdOf(packet.from), packet.message);
  }

  // Most packets come in their order. Those between the two sides mostly wait, or are lost.
  void DeliverAny() {
    if (packets_.empty()) return;
    const auto passes = [&](const Packet& each) { return side_[each.from] == side_[each.to]; };
    const auto at =
        random_.Percent(disorder_)
            ? packets_.begin() + static_cast<std::ptrdiff_t>(random_.Below(packets_.size()))
            : std::ranges::find_if(packets_, passes);
    if (at == packets_.end()) return;
    Packet packet = *at;
    if (!random_.Percent(5)) packets_.erase(at);
    if (random_.Percent(passes(packet) ? 3 : 60)) return;
    const size_t to = packet.to;
    Deliver(std::move(packet));
    if (random_.Percent(85)) EndTurn(to);
  }

  void DeliverAll(const Side& side) {
    for (size_t node = 0; node < kMostNodes; ++node) EndTurn(node);
    for (int left = 100'000; !packets_.empty(); --left) {
      if (left == 0) return judge_.Fail("the owners stop talking", 0);
      Packet packet = std::move(packets_.front());
      packets_.pop_front();
      const size_t to = packet.to;
      if (side[packet.from] && side[to]) Deliver(std::move(packet));
      EndTurn(to);
    }
  }

  // ---- faults

  void Break() {
    ++result_.faults;
    const size_t team = AnyTeam();
    const size_t node = AnyOwner(team);
    const uint64_t dice = random_.Below(100);
    if (dice < 55) {
      side_ = random_.Percent(25) ? Side().set()
                                  : AnyMajority(team, node) | Side(random_.Next() & random_.Next());
      Reconnect(side_);
    }
    if (dice < 70) return TakeOver(node, team, random_.Percent(70) ? highest_term_ : 0);
    if (dice < 75) return SetLink(node, AnyOwner(team), 0);
    if (dice < 90 && wipes_ && MayLoseDisk(node)) LoseDisk(node);
    Restart(node);
    if (random_.Percent(70)) Reconnect(side_);
  }

  Side AnyMajority(size_t team, size_t with) {
    Side side;
    side.set(with);
    while (side.count() < cluster::MajorityOf(teams_.at(team).size())) side.set(AnyOwner(team));
    return side;
  }

  // One disk is lost at a time, and never the only one.
  bool MayLoseDisk(size_t at) const {
    for (size_t node = 0; node < kMostNodes; ++node) {
      for (const auto& [team, owner] : nodes_.at(node).owners) {
        if (owner.stored.has_lost_data || (node == at && teams_.at(team).size() == 1)) return false;
      }
    }
    return true;
  }

  void LoseDisk(size_t at) {
    Node& node = nodes_.at(at);
    node.replica.reset();
    node.inherited = 0;
    node.rebuilds = true;
    for (auto& [team, owner] : node.owners) owner.stored = {.has_lost_data = true};
  }

  void Restart(size_t at) {
    Node& node = nodes_.at(at);
    node.links = {};
    for (auto& [team, owner] : node.owners) {
      std::vector<NodeId> ids;
      for (const size_t each : teams_.at(team)) ids.push_back(IdOf(each));
      owner.log.emplace(IdOf(at), ids, owner.stored);
      owner.log->SetEpoch(node.epoch);
      if (!node.rebuilds) owner.log->NoteComplete();
      owner.caught_up = cluster::kNoTerm;
      result_.uncertain += std::exchange(owner.waiting, {}).size();
    }
  }

  // ---- after the faults

  // Returns whether one take-over at the node leads to a decision.
  bool Decides(size_t node, size_t team, const Side& side) {
    packets_.clear();
    Reconnect(side, /*renews=*/true);
    TakeOver(node, team, highest_term_);
    DeliverAll(side);
    if (!LogOf(node, team).coordinates()) return false;
    const uint64_t before = result_.acknowledged;
    Decide(node, team, /*writes=*/true);
    DeliverAll(side);
    return result_.acknowledged == before + 1;
  }

  void CheckMajorityDecides() {
    const Topology last = topologies_.back();
    if (last.leaves) topologies_.push_back({last.team, last.since, false});
    for (size_t node = 0; node < kMostNodes; ++node) Adopt(node);
    const size_t node = AnyOwner(last.team);
    const Side side = AnyMajority(last.team, node);
    const auto has_lost_data = [&](size_t each) {
      return side[each] && LogOf(each, last.team).state().has_lost_data;
    };
    if (std::ranges::none_of(teams_.at(last.team), has_lost_data) &&
        !Decides(node, last.team, side))
      judge_.Fail("D3 any majority decides after one take-over", node);
  }

  void CheckAllRecover() {
    const size_t team = topologies_.back().team;
    const size_t first = AnyOwner(team);
    Reconnect(Side().set());
    for (size_t node = 0; node < kMostNodes; ++node) Rebuild(node);
    if (!Decides(first, team, Side().set()))
      return judge_.Fail("D5 all owners together decide", first);
    LogOf(first, team).Heartbeat();
    DeliverAll(Side().set());
    for (const size_t node : teams_.at(team)) {
      const cluster::LogState& state = LogOf(node, team).state();
      if (state.has_lost_data || !state.log.entries.empty())
        judge_.Fail("D5 all owners follow again, and their logs become empty", node);
    }
    if ((judge_.acknowledged() & ~nodes_.at(first).replica).any())
      judge_.Fail("D5 the coordinator has every acknowledged decision", first);
  }

  Random random_;
  const bool moves_ = random_.Percent(50);
  const bool wipes_ = random_.Percent(40);
  const uint64_t faults_ = std::array{15U, 40U, 80U}[random_.Below(3)];   // of a thousand steps
  const uint64_t disorder_ = std::array{2U, 10U, 30U}[random_.Below(3)];  // per cent of packets
  std::array<std::vector<size_t>, kTeams> teams_;
  std::array<Node, kMostNodes> nodes_;
  std::vector<Topology> topologies_{1};  // by epoch
  std::deque<Packet> packets_;
  Side side_;
  uint64_t last_link_ = 0;
  Term highest_term_ = cluster::kNoTerm;
  Judge judge_;
  WorldResult result_;
};

}  // namespace
}  // namespace log_world

WorldResult RunLogWorld(const WorldOptions& options) {
  return log_world::World(options.seed).Run();
}

}  // namespace cartwheel::sim
