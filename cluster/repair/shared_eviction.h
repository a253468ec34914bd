// The owners of a partition make room together (docs/versions.md calls it R4). Each by itself would
// evict other keys than the rest, and what one had let go another would bring back by read repair.
//
// The chooser is the partition's first healthy owner. An owner that needs room asks the chooser,
// which picks keys by the uses that it knows of, and tells all owners, itself included:
//
//   EvictRequest  partition, bytes        -> Evict  keys with the dots of their versions
//   Evict         to the other owners
//
// Each owner drops exactly those versions, so it keeps a newer one. A version that has not reached
// it yet counts as gone when it comes. A copy of what went brings nothing back: its
// dots were received (apply.h). The next link repeats what a link has lost
// (unconfirmed_evictions.h). An owner that cannot be told gets a hint of the tombstone. The owners
// tell the chooser of their reads, in batches.
//
// An evicted key leaves its context (a tombstone) unless all owners are known to have its writes.
// That takes room too, so the owners soon tell each other what they have received, and the context
// goes as soon as all have the writes. Until then its bytes count as free, unless the node is full.
//
// As every eviction makes room at all owners, a node asks for its share alone of what it needs, and
// then looks again: three that are full at once do not evict three times too much.
//
// A node that has asked for some time and is still full chooses for itself alone. So no cluster
// waits for a chooser that does not answer, but replicas then evict different keys. A replica that
// rebuilds behind the horizon does so at once: most of its keys are gone elsewhere.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/base/time.h"
#include "cluster/members/peers.h"
#include "cluster/repair/absences.h"
#include "cluster/repair/tombstone_collector.h"
#include "cluster/repair/unconfirmed_evictions.h"
#include "cluster/replica/replica.h"
#include "cluster/ring/ring.h"
#include "cluster/wire/message.h"

namespace cartwheel::cluster {

class SharedEviction {
 public:
  struct Options {
    uint64_t seed = 1;  // of the places where victims are looked for
    int64_t step_every_us = 10'000;
    int64_t answer_within_us = 500'000;
    int64_t alone_after_us = 2'000'000;  // of being full without anything going
    uint64_t bytes_a_request = 4096;
    size_t requests_a_step = 64;
    size_t most_requests = 256;  // unanswered; no more are made until they are, or late
    size_t most_keys = 256;      // of an answer, whatever was asked for
    int64_t forgets_every_us = 100'000;
    size_t forgets_keys = 2'000;  // of a step
    size_t most_left = 100'000;   // contexts that are tracked; the usual sweep forgets the rest
    int64_t tells_uses_every_us = 100'000;
    size_t most_uses = 4096;  // uses of keys that wait to be sent to one owner; more are dropped
  };
  // What a node needs.
  struct Need {
    int64_t bytes = 0;     // that are to go; <= 0: none
    bool is_full = false;  // there is no room at all
  };
  struct Totals {
    uint64_t requests = 0;     // sent to others
    uint64_t unanswered = 0;   // those of them without an answer in time
    uint64_t served = 0;       // requests of others
    uint64_t chosen = 0;       // keys, for all owners
    uint64_t by_others = 0;    // keys that went here by another's choice
    uint64_t by_self = 0;      // by this node's, for all owners
    uint64_t alone = 0;        // by this node's, for itself alone
    uint64_t passed_over = 0;  // that others chose: they were not here, or newer
    uint64_t uses_told = 0;
    uint64_t uses_dropped = 0;
    bool operator==(const Totals&) const = default;
  };

  // All outlive it.
  SharedEviction(Replica& store, const Ring& ring, TombstoneCollector& collector,
                 Absences& absences, const Horizons& horizons, Peers& peers, NodeId self,
                 const Options& options)
      : store_(store),
        ring_(ring),
        collector_(collector),
        absences_(absences),
        horizons_(horizons),
        peers_(peers),
        self_(self),
        options_(options),
        random_state_(options.seed) {}

  // kNoEviction: this node neither needs room nor chooses for others.
  void SetTerms(const Evictor::Terms& terms) { terms_ = terms; }
  // The caller sets the need at each measurement. Keys evicted by then no longer count in it.
  void SetNeed(const Need& need, int64_t now_us);
  // Whether the node is full and could evict nothing, not even alone.
  bool is_stuck() const { return is_stuck_; }

  // Returns whether it has changed the store.
  bool OnTime(Time now);
  int64_t NextDeadline() const { return next_us_; }
  void PeerUp(NodeId peer, int64_t now_us);
  void PingAnswered(NodeId peer, int64_t pinged_us) { unconfirmed_.Confirm(peer, pinged_us); }
  void RingChanged(const PartitionSet& changed);
  // A client has used the key here. The key's chooser learns of such uses in batches.
  void NoteUse(const KeyRef& ref, Time now);

  // They may change the store.
  void On(NodeId from, const EvictRequest& message, Time now);
  void On(NodeId from, const Evict& message, Time now);
  void On(NodeId from, const Used& message, Time now);
  // The bytes of the contexts that evicted keys have left, and that are still to be forgotten.
  uint64_t left_bytes() const { return left_bytes_; }

  // Returns the keys that were evicted here since the last call, whichever node chose them.
  std::vector<Evictor::Evicted> TakeEvicted() { return std::exchange(evicted_, {}); }
  const Totals& totals() const { return totals_; }

 private:
  struct Asked {
    uint64_t bytes;
    int64_t until_us;
  };
  // The context that an evicted key has left.
  struct Left {
    Database database;
    std::string key;
    uint64_t bytes;
  };
  struct Choice {
    Partition partition = 0;
    std::vector<Evictor::Doomed> doomed;
  };

  bool evicts() const { return terms_.policy != EvictionPolicy::kNoEviction; }
  NodeId ChooserOf(Partition partition) const;
  bool MayDecide(Partition partition, uint64_t epoch) const;
  std::optional<Partition> NextPartition();
  void DropLate(int64_t now_us);
  bool Ask(Time now);
  Choice Choose(Partition partition, uint64_t bytes, Time now);
  void LookFurther(Choice& choice, uint64_t bytes, Time now);
  size_t Decide(Partition partition, uint64_t bytes, NodeId asker, RequestId id, Time now);
  void OweIfMissed(const Choice& choice, int64_t now_ms);
  bool WillCompare(NodeId owner, Partition partition) const;
  void TellOwners(const Choice& choice, NodeId asker, RequestId id, int64_t now_us);
  void Tell(NodeId owner, const Choice& choice, RequestId id, int64_t now_us);
  size_t DecideAlone(Time now);
  size_t DecideAloneIn(Partition partition, Time now);
  size_t LetOldKeysGo(Time now);
  Floor FloorOf(Partition partition);
  size_t LetGo(Partition partition, const std::vector<Evict::Item>& items, Time now);
  void Remember(Partition partition, const KeyRef& ref, uint64_t bytes, int64_t now_us);
  bool ForgetLeft(Time now);
  void TellUses();
  void Wake(int64_t at_us) { next_us_ = at_us < next_us_ ? at_us : next_us_; }

  Replica& store_;
  const Ring& ring_;
  TombstoneCollector& collector_;
  Absences& absences_;
  const Horizons& horizons_;
  Peers& peers_;
  NodeId self_;
  Options options_;
  Evictor::Terms terms_;
  uint64_t random_state_;
  Need need_;
  bool is_stuck_ = false;
  bool found_none_ = false;  // the last choice had no key; see NextPartition
  int64_t progress_us_ = 0;  // when something last went, or nothing had to
  int64_t next_us_ = INT64_MAX;
  int64_t step_us_ = 0;  // when the next step is due
  int64_t tell_us_ = INT64_MAX;
  uint64_t next_id_ = 1;
  std::map<RequestId, Asked> asked_;
  std::map<NodeId, std::vector<Used::Key>> uses_;
  std::map<Partition, std::deque<Left>> left_;  // the oldest first
  Partition next_left_ = 0;
  size_t left_keys_ = 0;
  uint64_t left_bytes_ = 0;
  int64_t forget_us_ = INT64_MAX;
  std::vector<Evictor::Evicted> evicted_;
  UnconfirmedEvictions unconfirmed_;
  Totals totals_;
};

}  // namespace cartwheel::cluster
