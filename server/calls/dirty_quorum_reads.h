// Delays the reply of a *dirty* read: one that has asked a quorum without a term, and may show a
// write which is still under way. Another owner may lack that write, so a later read there could
// show the older value. Such reads are sloppy, or have keys of several teams; unreleased_reads.h
// has the others.
//
// The read has run, and only its reply waits: until the key's coordinator, its *writer*, says that
// all writes which it had begun have ended. One question a turn serves all reads, and the answer
// makes all that this node had received from the writer clean.
#pragma once

#include <array>
#include <boost/container/flat_map.hpp>
#include <cstdint>
#include <vector>

#include "cluster/coordinator/node.h"
#include "server/calls/origin.h"

namespace cartwheel::server {

// The writers that the reply of a read waits for. It is empty if the read is clean.
using Writers = std::vector<cluster::NodeId>;

class DirtyQuorumReads {
 public:
  // Reads must go on beside a slow writer. A write gives a slow owner up after half of this time.
  static constexpr int64_t kPatienceUs = 40'000;

  // All references must outlive this object.
  DirtyQuorumReads(cluster::Node& node, cluster::Vnodes& vnodes, CallResults& results)
      : node_(node), vnodes_(vnodes), results_(results) {}

  // Adds the key's writer to `writers` if the read that has found `merged` is dirty.
  void NoteMerged(const cluster::KeyRef& ref, const cluster::Container& merged,
                  const cluster::Levels& levels, Writers& writers);
  // Passes the result on when the writers have answered.
  void Delay(CallResult result, const Writers& writers, cluster::Time now);

  void On(cluster::NodeId from, const cluster::AwaitWrites& message);
  void On(cluster::NodeId from, const cluster::WritesEnded& message);
  void PeerDown(cluster::NodeId peer);
  // Call after each commit. It asks, answers, and ends the waits that are overdue.
  void Committed(bool committed, cluster::Time now);
  int64_t NextDeadline() const;

  size_t size() const { return delayed_.size(); }
  uint64_t total() const { return total_; }

 private:
  // Each field is a value of Vnodes::receipts.
  struct Writer {
    uint64_t wanted = 0;
    uint64_t asked = 0;
    uint64_t clean = 0;
  };
  struct Delayed {
    CallResult result;
    Writers writers;
    uint64_t receipts;
    int64_t until_us;
  };
  struct Question {
    cluster::NodeId from;
    uint64_t number;
    cluster::RequestId mark;
  };

  void NoteWriter(const cluster::KeyRef& ref, cluster::Partition partition,
                  const cluster::Levels& levels, Writers& writers);
  void Ask();
  void Answer();

  cluster::Node& node_;
  cluster::Vnodes& vnodes_;
  CallResults& results_;
  boost::container::flat_map<cluster::NodeId, Writer> writers_;
  // Each partition's last receipt when a read found it clean. It spares the search for the writer.
  std::array<uint64_t, cluster::kPartitions> found_clean_{};
  std::vector<Delayed> delayed_;     // the oldest first
  std::vector<Question> questions_;  // those that this node has to answer, the oldest first
  bool must_ask_ = false;
  uint64_t total_ = 0;
};

}  // namespace cartwheel::server
