#include "tests/sim/move_world.h"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/coordinator/node.h"
#include "cluster/record/shown_dots.h"
#include "cluster/ring/moves.h"
#include "cluster/wire/frame.h"
#include "cluster/wire/message_codec.h"
#include "storage/check.h"
#include "storage/memory_engine.h"
#include "tests/doubles/kept_replica.h"
#include "tests/random.h"
#include "tests/sim/messages_story.h"
#include "tests/sim/node.h"

namespace cartwheel::sim {
namespace {

using cluster::NodeId;
using cluster::Partition;
using cluster::Topology;

constexpr size_t kNodes = 4;
constexpr size_t kOwners = 3;
constexpr size_t kSteps = 12000;
constexpr cluster::Levels kLevels = {.n = 3, .r = 2, .w = 2, .pr = 2, .pw = 2, .dw = 0};

NodeId IdOf(size_t at) {
  return NodeId{at + 1};
}
std::string KeyOf(uint64_t number) {
  return "{moves}" + std::to_string(number);
}
Partition Moving() {
  return cluster::PartitionOfKey(KeyOf(0));
}

class MoveWorld {
 public:
  explicit MoveWorld(const WorldOptions& options)
      : random_(options.seed),
        tells_(options.tells_messages),
        key_(options.key),
        changes_copies_(options.seed % 4 == 0) {
    records_.push_back(First());
    for (size_t at = 0; at < kNodes; ++at) Start(at);
    for (int i = 0; i < 200; ++i) {
      PassTime(20'000);
      DeliverAll();
    }
  }

  WorldResult Run() {
    for (size_t step = 0; step < kSteps; ++step) Step();
    Heal();
    for (const uint64_t number : acknowledged_) {
      Read(AnyNode(), number);
      DeliverAll();
    }
    result_.virtual_us = now_us_;
    if (tells_) result_.story = Story();
    return std::move(result_);
  }

 private:
  // Of a key whose one write was acknowledged.
  enum class State : uint8_t { kThere, kBeingDeleted, kDeleted };
  struct Reading {
    uint64_t number = 0;
    State state = State::kThere;  // when it began
    bool deletes = false;         // what it finds is deleted then
  };
  struct Machine {
    std::unique_ptr<storage::Engine> engine = storage::NewMemoryEngine();
    std::optional<cluster::KeptReplica> store;
    std::unique_ptr<cluster::Node> node;
    uint64_t epoch = 1;  // that it has adopted
    bool complete = false;
    bool changed = false;  // since its last commit
    std::map<cluster::RequestId, uint64_t> writes;
    std::map<cluster::RequestId, Reading> reads;
  };

  static Topology First() {
    Topology topology{.cluster_id = 1, .n = kOwners, .members = {}, .owners = {}};
    for (size_t at = 0; at < kNodes; ++at) {
      topology.members.push_back(
          {.node = IdOf(at), .address = {.host = "node-" + std::to_string(at), .port = 1}});
    }
    topology.owners.copies = kOwners;
    for (int i = 0; i < cluster::kPartitions; ++i) {
      for (size_t at = 0; at < kOwners; ++at) topology.owners.nodes.push_back(IdOf(at));
    }
    topology.epochs.assign(cluster::kPartitions, 1);
    return topology;
  }

  const Topology& Chosen() const { return records_.back(); }
  cluster::Time now() const {
    return {.unix_ms = 1'700'000'000'000 + now_us_ / 1000, .monotonic_us = now_us_};
  }
  bool runs(size_t at) const { return machines_[at].node != nullptr; }
  size_t AnyNode() { return random_.Below(kNodes); }

  // ---- what happens

  void Step() {
    const uint64_t dice = random_.Below(1000);
    if (dice < 30) {
      Write(AnyNode());
    } else if (dice < 75) {
      Read(AnyNode(), AnyAcknowledged());
    } else if (dice < 82) {
      Delete(AnyNode());
    } else if (dice < 935) {
      DeliverOne();
    } else if (dice < 950) {
      Adopt(AnyNode());
    } else if (dice < 970) {
      Propose();
    } else if (dice < 974) {
      Stall();
    } else if (dice < 993) {
      PassTime(static_cast<int64_t>(random_.Below(20'000)));
    } else if (dice < 997) {
      BreakLink(AnyNode(), AnyNode());
    } else {
      KillOrStart();
    }
  }

  void Write(size_t at) {
    if (!runs(at)) return;
    Machine& machine = machines_[at];
    const uint64_t number = next_++;
    const std::string key = KeyOf(number);
    const auto id = machine.node->BeginWrite({0, key}, kLevels, now());
    if (!id) return;
    machine.store->Write({0, key}, cluster::Change::Put("v", cluster::kNoExpiry), now().unix_ms);
    machine.writes[*id] = number;
    machine.node->writes().Written(*id, machine.store->effect, {}, now());
    if (key == key_) Tell(at, "writes it");
    ++result_.operations;
    Turn(at);
  }

  // 0: there is none. Mostly one of the last: older ones have arrived everywhere.
  uint64_t AnyAcknowledged() {
    if (acknowledged_.empty()) return 0;
    const uint64_t most = random_.Percent(80) ? 1 + random_.Below(8) : acknowledged_.size();
    const uint64_t back = std::min<uint64_t>(random_.Below(most), acknowledged_.size() - 1);
    return acknowledged_[acknowledged_.size() - 1 - back];
  }
  void Read(size_t at, uint64_t number, bool deletes = false) {
    if (!runs(at) || number == 0) return;
    Machine& machine = machines_[at];
    const std::string key = KeyOf(number);
    const auto id = machine.node->BeginRead({0, key}, kLevels, nullptr, now());
    if (id) machine.reads[*id] = {.number = number, .state = states_[number], .deletes = deletes};
    if (key == key_) Tell(at, deletes ? "reads it, to delete it" : "reads it");
    ++result_.operations;
    Turn(at);
  }
  // As a DEL does: what a quorum knows becomes its own, and goes.
  void Delete(size_t at) {
    const uint64_t number = AnyAcknowledged();
    if (!runs(at) || number == 0 || states_[number] != State::kThere) return;
    states_[number] = State::kBeingDeleted;
    Read(at, number, true);
  }
  void DeleteRead(Machine& machine, size_t at, uint64_t number, const cluster::Container& merged) {
    const std::string key = KeyOf(number);
    const cluster::KeyRef ref{0, key};
    machine.node->NoteUncommitted();
    machine.changed = true;
    const auto taken = machine.store->merger().MergeCopy(
        ref, merged, cluster::DotsOfVersions(merged), now().unix_ms);
    if (!taken) return;
    const auto id = machine.node->BeginWrite(ref, kLevels, now(), true);
    if (!id) return;
    machine.store->Write(ref, cluster::Change::Delete(), now().unix_ms);
    if (machine.store->effect.dots.empty()) return machine.node->writes().Abandon(*id);
    machine.writes[*id] = number;
    machine.node->writes().Written(*id, machine.store->effect, {}, now());
    if (key == key_) Tell(at, "deletes it");
  }

  // The record after the one that it has, or a later one.
  void Adopt(size_t at) {
    Machine& machine = machines_[at];
    const uint64_t behind = records_.size() - machine.epoch;
    if (!runs(at) || behind == 0) return;
    machine.epoch += 1 + random_.Below(behind);
    const cluster::Ring ring = RingOf(records_[machine.epoch - 1]);
    machine.node->SetRing(ring, OwnershipOf(ring, IdOf(at)), now());
    Tell(at, "adopts record " + std::to_string(machine.epoch));
    Turn(at);
  }

  void Propose() {
    cluster::MemberStates states;
    for (size_t at = 0; at < kNodes; ++at) {
      cluster::MemberState& state = states[IdOf(at)];
      state.epoch = machines_[at].epoch;
      state.linked = runs(at);
      if (runs(at)) state.arrived = machines_[at].node->Arrived();
      state.drained =
          !changes_copies_ || (runs(at) && machines_[at].node->repair().cleanup().IsDrained());
    }
    if (changes_copies_ && Chosen().moves.empty() && random_.Percent(40)) ChangeCopies();
    const Topology& chosen = Chosen();
    if (chosen.moves.empty()) ChooseTarget();
    auto next = NextMoves(chosen, target_, states, {.at_once = 64, .levels = kLevels});
    if (!next && random_.Percent(2) && !chosen.moves.empty()) next = Halted(chosen, "given up");
    if (!next) return;
    if (!next->halt.empty() && next->moves.empty()) next->halt.clear();
    StampEpochs(chosen, *next, records_.size() + 1);
    result_.faults += next->moves.size() > chosen.moves.size() ? 1 : 0;  // moves begun
    records_.push_back(*std::move(next));
    TellRecord();
  }

  void ChangeCopies() {
    Topology next = Chosen();
    next.n = next.n == kOwners ? kOwners - 1 : kOwners;
    records_.push_back(std::move(next));
  }

  // One of the owners is to be another, or the partition is to have N of them.
  void ChooseTarget() {
    target_ = Chosen().owners;
    const auto row = RowOf(target_, Moving());
    std::vector<NodeId> owners(row.begin(), row.end());
    for (size_t at = 0; at < kNodes; ++at) {
      if (std::ranges::find(owners, IdOf(at)) != owners.end()) continue;
      const auto replaced = owners.begin() + static_cast<ptrdiff_t>(random_.Below(owners.size()));
      if (owners.size() < Chosen().n) {
        owners.push_back(IdOf(at));
      } else if (owners.size() > Chosen().n) {
        owners.erase(replaced);
      } else {
        *replaced = IdOf(at);
      }
      break;
    }
    SetRow(target_, Moving(), owners);
  }

  void PassTime(int64_t microseconds) {
    now_us_ += microseconds;
    for (size_t at = 0; at < kNodes; ++at) {
      if (!runs(at)) continue;
      machines_[at].node->OnTime(now());
      Turn(at);
    }
  }

  // All run, are linked and know of the last record; what is under way arrives.
  void Heal() {
    stalled_.clear();
    for (size_t at = 0; at < kNodes; ++at) {
      if (!runs(at)) Start(at);
    }
    for (size_t at = 0; at < kNodes; ++at) {
      while (machines_[at].epoch < records_.size()) Adopt(at);
    }
    for (int i = 0; i < 300; ++i) {
      PassTime(20'000);
      DeliverAll();
    }
  }

  // ---- who runs

  void Start(size_t at) {
    Machine& machine = machines_[at];
    const cluster::Ring ring = RingOf(records_[machine.epoch - 1]);
    machine.store.emplace(*cluster::KeptReplica::Open(
        *machine.engine, {.actor_seed = random_.Next(), .ownership = OwnershipOf(ring, IdOf(at))}));
    cluster::Node::Options options;
    options.self = IdOf(at);
    options.repair.fetcher.levels = kLevels;
    options.repair.fetcher.part_bytes = 50'000;
    options.repair.fetcher.retry_us = 50'000;
    machine.node = std::make_unique<cluster::Node>(*machine.store, ring, options);
    for (size_t other = 0; other < kNodes; ++other) {
      if (other != at && runs(other)) LinkUp(at, other);
    }
  }

  // One at a time is away, and not for long.
  void KillOrStart() {
    for (size_t at = 0; at < kNodes; ++at) {
      if (runs(at)) continue;
      Tell(at, "starts");
      return Start(at);
    }
    if (!random_.Percent(deaths_)) return;
    const size_t at = AnyNode();
    Tell(at, "dies");
    Machine& machine = machines_[at];
    machine.node.reset();
    machine.store.reset();
    machine.writes.clear();
    machine.reads.clear();
    for (size_t other = 0; other < kNodes; ++other) {
      if (other == at) continue;
      LinkDown(at, other);
    }
  }

  void BreakLink(size_t a, size_t b) {
    if (a == b || !runs(a) || !runs(b)) return;
    LinkDown(a, b);
    LinkUp(a, b);
  }
  void LinkDown(size_t a, size_t b) {
    Tell(a, "loses its link to node " + std::to_string(b));
    wires_[{a, b}].clear();
    wires_[{b, a}].clear();
    if (runs(a)) machines_[a].node->PeerDown(IdOf(b), now());
    if (runs(b)) machines_[b].node->PeerDown(IdOf(a), now());
  }
  void LinkUp(size_t a, size_t b) {
    machines_[a].node->peers().version().Learn(IdOf(b), cluster::kNewestProtocol);
    machines_[b].node->peers().version().Learn(IdOf(a), cluster::kNewestProtocol);
    machines_[a].node->PeerUp(IdOf(b), now());
    machines_[b].node->PeerUp(IdOf(a), now());
  }

  // ---- turns and messages

  void Turn(size_t at) {
    Machine& machine = machines_[at];
    machine.node->BeforeCommit(now());
    machine.node->Committed(machine.store->Commit().has_value(), false, now());
    if (machine.complete != machine.store->IsComplete(Moving())) {
      machine.complete = !machine.complete;
      Tell(at, machine.complete ? "is complete" : "rebuilds");
    }
    while (const auto event = machine.node->NextEvent()) {
      if (const auto* written = std::get_if<cluster::WriteDone>(&*event)) {
        OnWritten(machine, *written);
      } else if (const auto* read = std::get_if<cluster::ReadDone>(&*event)) {
        OnRead(machine, at, *read);
      }
    }
    // A deletion that one of these reads was for. Nothing dies between a change and its commit.
    if (std::exchange(machine.changed, false)) return Turn(at);
    const auto touched = machine.node->peers().outbox().touched();
    for (const NodeId to : std::vector<NodeId>(touched.begin(), touched.end())) {
      const size_t other = static_cast<size_t>(to) - 1;
      std::string output = machine.node->peers().outbox().TakeOutput(to);
      if (runs(other)) Queue(at, other, output);
    }
  }
  void Queue(size_t from, size_t to, std::string_view output) {
    while (!output.empty()) {
      cluster::FrameReader reader;
      storage::Check(reader.Parse(output) == cluster::FrameReader::Status::kComplete,
                     "frames between nodes are whole");
      wires_[{from, to}].emplace_back(output.substr(0, reader.consumed()));
      output.remove_prefix(reader.consumed());
    }
  }
  void DeliverOne() {
    std::vector<std::pair<size_t, size_t>> busy;
    for (const auto& [wire, frames] : wires_) {
      if (!frames.empty() && !stalled_.contains(wire)) busy.push_back(wire);
    }
    if (busy.empty()) return;
    Deliver(busy[random_.Below(busy.size())]);
  }
  // What one says to another stays under way, or arrives again.
  void Stall() {
    constexpr size_t kMostStalled = 3;
    const std::pair wire{AnyNode(), AnyNode()};
    if (stalled_.erase(wire) == 0) stalled_.insert(wire);
    if (stalled_.size() > kMostStalled) stalled_.erase(stalled_.begin());
  }
  void DeliverAll() {
    for (bool any = true; any;) {
      any = false;
      for (auto& [wire, frames] : wires_) {
        if (frames.empty()) continue;
        any = true;
        Deliver(wire);
        break;
      }
    }
  }
  void Deliver(std::pair<size_t, size_t> wire) {
    const std::string frame = std::move(wires_[wire].front());
    wires_[wire].pop_front();
    cluster::FrameReader reader;
    std::ignore = reader.Parse(frame);
    const auto message = cluster::DecodeMessage(reader.frame());
    storage::Check(message.has_value(), "nodes send each other what they can decode");
    if (tells_) messages_.Note(happened_++, wire.first, wire.second, *message);
    machines_[wire.second].node->OnMessage(IdOf(wire.first), *message, now());
    Turn(wire.second);
  }

  // ---- the story, for people

  void Tell(std::string line) {
    if (tells_) told_.emplace_back(happened_++, std::move(line));
  }
  void Tell(size_t at, const std::string& line) { Tell("node " + std::to_string(at) + ' ' + line); }
  void TellRecord() {
    std::string line = "record " + std::to_string(records_.size()) + ": owners";
    for (const NodeId owner : RowOf(Chosen().owners, Moving())) {
      line += ' ' + std::to_string(HostOf(owner));
    }
    for (const cluster::Move& move : Chosen().moves) {
      if (move.partition != Moving()) continue;
      line += move.step == cluster::MoveStep::kPrepare ? ", prepares for" : ", switches to";
      for (const NodeId owner : move.to) line += ' ' + std::to_string(HostOf(owner));
    }
    Tell(std::move(line));
  }
  std::string Story() {
    for (auto& line : messages_.About(key_)) told_.push_back(std::move(line));
    std::ranges::sort(told_);
    std::string story;
    for (const auto& [order, line] : told_) story += line + '\n';
    return story;
  }

  // ---- what was promised

  void OnWritten(Machine& machine, const cluster::WriteDone& done) {
    const auto found = machine.writes.find(done.id);
    if (found == machine.writes.end()) return;
    const uint64_t number = found->second;
    const bool is_deletion = states_.contains(number);
    if (done.outcome.kind != cluster::WriteOutcome::Kind::kAcknowledged) {
      ++result_.uncertain;
    } else {
      ++result_.acknowledged;
      states_[number] = is_deletion ? State::kDeleted : State::kThere;
      if (!is_deletion) acknowledged_.push_back(number);
      if (KeyOf(number) == key_) Tell(is_deletion ? "it is deleted" : "its write is acknowledged");
    }
    machine.writes.erase(found);
  }
  void OnRead(Machine& machine, size_t at, const cluster::ReadDone& done) {
    const auto found = machine.reads.find(done.id);
    if (found == machine.reads.end()) return;
    const Reading read = found->second;
    machine.reads.erase(found);
    if (done.outcome.kind != cluster::ReadOutcome::Kind::kAnswered) {
      ++result_.failed;
      return;
    }
    const bool is_there = !done.merged->versions.empty();
    if (read.deletes && is_there) DeleteRead(machine, at, read.number, *done.merged);
    if (is_there && read.state == State::kDeleted) {
      Break("P5 what is deleted stays so", read.number, at);
    } else if (!is_there && states_[read.number] == State::kThere) {
      Break("P8 a read finds what was acknowledged before it", read.number, at);
    }
  }
  void Break(const std::string& rule, uint64_t number, size_t at) {
    Tell(at, "finds " + KeyOf(number) + " as it must not be");
    result_.violations.push_back({rule, KeyOf(number),
                                  "read at node " + std::to_string(at) + " under epoch " +
                                      std::to_string(machines_[at].epoch) + " of " +
                                      std::to_string(records_.size())});
  }

  Random random_;
  // Of four worlds one is of short lives, in which numbers that the last one gave come soon.
  const int deaths_ = random_.Percent(25) ? 100 : 20;
  int64_t now_us_ = 1'000'000;
  std::vector<Topology> records_;  // by epoch, from 1 on
  cluster::OwnerTable target_;
  std::array<Machine, kNodes> machines_;
  std::map<std::pair<size_t, size_t>, std::deque<std::string>> wires_;
  std::set<std::pair<size_t, size_t>> stalled_;
  bool tells_;
  std::string key_;  // that the story is about
  bool changes_copies_;
  std::vector<std::pair<int64_t, std::string>> told_;  // in their order
  int64_t happened_ = 0;
  MessagesStory messages_;
  uint64_t next_ = 1;
  std::vector<uint64_t> acknowledged_;
  std::map<uint64_t, State> states_;  // of these
  WorldResult result_;
};

}  // namespace

WorldResult RunMoveWorld(const WorldOptions& options) {
  return MoveWorld(options).Run();
}

}  // namespace cartwheel::sim
