// This node's part in the gossip: it turns the packets of Swim into bytes, and back. When Swim
// judges a member to be suspect or dead, Peers pings that member at once.
//
// Datagrams may be lost, come twice or late, and come from anybody. A datagram that is not
// authenticated with the cluster's key, or is not from a member, is counted and ignored. Packets
// that must arrive go over the links. Gossip is sent without waiting for a commit, since it says
// nothing about data.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/mac.h"
#include "cluster/base/node_id.h"
#include "cluster/members/peers.h"
#include "cluster/members/swim.h"
#include "cluster/members/swim_codec.h"
#include "cluster/members/work_notice.h"
#include "cluster/ring/ring.h"

namespace cartwheel::cluster {

class Gossip {
 public:
  struct Options {
    Swim::Options swim;
    Keys keys;                // the keys that authenticate packets; all members share them
    uint64_t boot_nonce = 0;  // a number that is new for each start of this node
    // Must be larger than at all earlier starts of this node; the current time will do.
    uint64_t incarnation = 0;
    uint64_t seed = 0;
  };
  // A datagram that the caller sends once, to the address of the member `to`. It has at most
  // kMaxDatagramBytes.
  struct Datagram {
    NodeId to;
    std::string bytes;
  };
  // A datagram of this size fits into one packet of the usual networks, together with the headers
  // of IPv6 and of tunnels.
  static constexpr size_t kMaxDatagramBytes = 1400;

  // `peers` must outlive this object.
  Gossip(NodeId self, const Options& options, Peers& peers);

  // Outgoing packets carry this id, and incoming packets with another id are refused.
  void SetCluster(uint64_t cluster_id) { cluster_id_ = cluster_id; }
  void SetKeys(const Keys& keys) { keys_ = keys; }
  // Sets the number of this node's stored topology (AgreedTopology::epoch), which outgoing packets
  // carry. It is not the epoch of a partition.
  void SetEpoch(uint64_t epoch) { epoch_ = epoch; }
  // Sets the members of the cluster. Swim gets the new list at the next OnTime.
  void SetMembers(std::span<const Member> members);

  // --- Inputs

  // Call this when the link to the peer has come up. If the peer counts as suspect or dead, it is
  // told so, and can then announce that it is alive.
  void PeerUp(NodeId peer, int64_t now_us);
  // Call this when the link to the peer has broken, or the peer does not answer. Swim then probes
  // the peer at once (Swim::Doubt).
  void Doubt(NodeId peer, int64_t now_us);
  // Handles a received datagram, whose sender may be anybody.
  void OnDatagram(std::string_view bytes, int64_t now_us);
  // Handles a packet of Swim that came over the link to the member `from`.
  void OnTalk(NodeId from, std::string_view bytes, int64_t now_us);
  // Tells the peer that this node is busy but alive (work_notice.h), if the peer is linked.
  void TellOfWork(NodeId peer, int64_t worked_us, int64_t now_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;

  // --- Outputs

  // Returns the datagrams since the last call, in order. Packets for links go directly to `peers`.
  std::vector<Datagram> TakeDatagrams() { return std::exchange(datagrams_, {}); }
  // Returns the WorkNotices that linked members have sent since the last call.
  std::vector<WorkNotice> TakeNotices() { return std::exchange(notices_, {}); }
  // Returns a WorkNotice from this node, in which the caller still has to set the two times.
  WorkNotice OwnNotice() const {
    return {.cluster_id = cluster_id_, .from = self_, .incarnation = options_.incarnation};
  }

  const Swim& swim() const { return swim_; }
  struct Statistics {
    uint64_t datagrams_sent = 0;
    uint64_t bytes_sent = 0;  // the bytes of all datagrams sent; packets over links do not count
    uint64_t datagrams_received = 0;
    uint64_t bytes_received = 0;
    uint64_t refused = 0;  // packets that are forged, not from a member, or not understood
  };
  const Statistics& statistics() const { return statistics_; }

 private:
  // Carries out Swim's outputs: sends its packets, and has Peers ping each member that has become
  // suspect or dead.
  void Carry(int64_t now_us);
  // Caches Swim's deadline after each input, since Swim::NextDeadline looks at every member.
  void NoteDeadline() { next_us_ = swim_.NextDeadline(); }
  void TakeNotice(const WorkNotice& notice);
  void Take(std::optional<NodeId> over_link_of, std::string_view bytes, int64_t now_us);

  const NodeId self_;
  const Options options_;
  Keys keys_;
  Peers& peers_;
  Swim swim_;
  uint64_t cluster_id_ = 0;
  uint64_t epoch_ = 0;
  int64_t next_us_ = INT64_MAX;
  // The other members from SetMembers, until OnTime gives them to Swim.
  std::optional<std::vector<NodeId>> new_others_;
  std::vector<Datagram> datagrams_;
  std::vector<WorkNotice> notices_;
  // The incarnation and time of each peer's last WorkNotice. A notice that is not later is ignored.
  std::map<NodeId, std::pair<uint64_t, int64_t>> last_notices_;
  Statistics statistics_;
};

}  // namespace cartwheel::cluster
