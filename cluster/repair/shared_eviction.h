// The owners of a partition evict keys together (docs/internals/versions.md: R4). If each chose by
// itself, they would evict different keys, and read repair would bring each evicted key back.
//
// The *chooser* is the partition's first healthy owner. An owner that needs room asks the chooser,
// which picks keys by the eviction policy. The chooser evicts them, and tells all other owners:
//
//   EvictRequest  from an owner to the chooser: a partition, and the bytes to free in it
//   Evict         from the chooser to the other owners: the keys, with the dots of their versions
//
// Each owner drops exactly those versions, so it keeps a newer one. A chosen version that has not
// reached an owner yet is dropped when it arrives. A late copy of an evicted version does not bring
// it back, since its dot counts as received (apply.h). Evictions that a broken link has lost are
// sent again (unconfirmed_evictions.h). For an owner that cannot be reached, the chooser keeps a
// hint of the tombstone. The owners tell the chooser in batches which keys their clients read.
//
// An evicted key leaves its context as a tombstone, unless all owners are known to have its writes.
// Tombstones take room too, so the owners soon report their received dots, and a tombstone is
// forgotten as soon as all have its writes. Until then it counts as free room, unless the node is
// full.
//
// Every eviction makes room at all N owners. So a node asks for only 1/N of the bytes that it
// needs, and then measures again. Thus three full nodes do not evict three times too much.
//
// A node that is full and has evicted nothing for some time chooses keys for itself alone. So no
// node waits long for a silent chooser, but replicas then evict different keys. A replica that
// rebuilds behind the horizon chooses alone at once: the other owners no longer have most of its
// keys.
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
    uint64_t seed = 1;  // for the random choice of where to look for keys to evict
    int64_t step_every_us = 10'000;
    int64_t answer_within_us = 500'000;
    // A full node chooses keys for itself alone after this time without an eviction.
    int64_t alone_after_us = 2'000'000;
    uint64_t bytes_a_request = 4096;
    size_t requests_a_step = 64;
    size_t most_requests = 256;  // the most requests that wait for an answer at one time
    size_t most_keys = 256;      // the most keys in one choice, however many bytes were asked for
    int64_t forgets_every_us = 100'000;
    size_t forgets_keys = 2'000;  // the most tombstones that one call of ForgetLeft looks at
    // The most tombstones that `left_` tracks. TombstoneCollector forgets any further ones later.
    size_t most_left = 100'000;
    int64_t tells_uses_every_us = 100'000;
    size_t most_uses = 4096;  // uses of keys that wait to be sent to one owner; more are dropped
  };
  // How much room this node needs.
  struct Need {
    int64_t bytes = 0;     // the bytes to evict; 0 or less means that no room is needed
    bool is_full = false;  // the node has reached its limit of memory or storage
  };
  struct Totals {
    uint64_t requests = 0;     // requests for room that this node has sent to a chooser
    uint64_t unanswered = 0;   // sent requests that got no answer in time
    uint64_t served = 0;       // requests of other owners that this node has served as the chooser
    uint64_t chosen = 0;       // keys that this node has chosen for all owners
    uint64_t by_others = 0;    // keys evicted here that another node had chosen
    uint64_t by_self = 0;      // keys evicted here that this node had chosen for all owners
    uint64_t alone = 0;        // keys evicted here that this node had chosen for itself alone
    uint64_t passed_over = 0;  // keys that another node chose, but that were absent or newer here
    uint64_t uses_told = 0;
    uint64_t uses_dropped = 0;
    bool operator==(const Totals&) const = default;
  };

  // All arguments but `self` and `options` must outlive this object.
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

  // Sets the eviction policy. With kNoEviction this node asks for no room, chooses no keys for
  // other owners, and ignores their evictions.
  void SetTerms(const Evictor::Terms& terms) { terms_ = terms; }
  // Call this after each measurement of the used room. `need` replaces the previous need, from
  // which this class subtracts each key that it evicts between two calls.
  void SetNeed(const Need& need, int64_t now_us);
  // Whether the node is full, and found no key to evict even when it chose for itself alone.
  bool is_stuck() const { return is_stuck_; }

  // Does the work that is due. Returns whether it has changed the store.
  bool OnTime(Time now);
  int64_t NextDeadline() const { return next_us_; }
  void PeerUp(NodeId peer, int64_t now_us);
  void PingAnswered(NodeId peer, int64_t pinged_us) { unconfirmed_.Confirm(peer, pinged_us); }
  void RingChanged(const PartitionSet& changed);
  // Notes that a client has used the key here. The key's chooser learns of such uses in batches.
  void NoteUse(const KeyRef& ref, Time now);
  // Passes Evictor::ExpectRestored on to the key's other owners in this region. Call it before the
  // write.
  void TellRestored(const KeyRef& ref, const UsageSketch::Earlier& use);

  // These handle the messages of other owners, and may change the store.
  void On(NodeId from, const EvictRequest& message, Time now);
  void On(NodeId from, const Evict& message, Time now);
  void On(NodeId from, const Used& message, Time now);
  void On(NodeId from, const UsedEarlier& message, Time now);
  // Returns the bytes of the tombstones that evicted keys have left, and that are not yet
  // forgotten.
  uint64_t left_bytes() const { return left_bytes_; }

  // Returns the keys that were evicted here since the last call, whichever node chose them.
  std::vector<Evictor::Evicted> TakeEvicted() { return std::exchange(evicted_, {}); }
  const Totals& totals() const { return totals_; }

 private:
  struct Asked {
    uint64_t bytes;
    int64_t until_us;
  };
  // The tombstone that an evicted key has left.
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
  int64_t progress_us_ = 0;  // when a key was last evicted here, or no room was needed
  int64_t next_us_ = INT64_MAX;
  int64_t step_us_ = 0;  // when the next step is due
  int64_t tell_us_ = INT64_MAX;
  uint64_t next_id_ = 1;
  std::map<RequestId, Asked> asked_;
  std::map<NodeId, std::vector<Used::Key>> uses_;
  std::map<Partition, std::deque<Left>> left_;  // the tombstones of evicted keys, oldest first
  Partition next_left_ = 0;
  size_t left_keys_ = 0;
  uint64_t left_bytes_ = 0;
  int64_t forget_us_ = INT64_MAX;
  std::vector<Evictor::Evicted> evicted_;
  UnconfirmedEvictions unconfirmed_;
  Totals totals_;
};

}  // namespace cartwheel::cluster
