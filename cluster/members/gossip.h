// This node's part in the gossip: it turns the packets of Swim into bytes, and back. When Swim
// takes a member for suspect or dead, Peers pings that member at once.
//
// Datagrams may be lost, come twice or late, and come from anybody: what is not authenticated with
// the cluster's key, or not from a member, is counted and passed over. What must arrive goes over
// the links. Gossip needs no commit, since it says nothing about data.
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
    Keys keys;                 // the same at all members
    uint64_t boot_nonce = 0;   // new for every start
    uint64_t incarnation = 0;  // larger than those of earlier starts, as the time of day is
    uint64_t seed = 0;
  };
  // To be sent once, to the address at which the member is known. At most kMaxDatagramBytes.
  struct Datagram {
    NodeId to;
    std::string bytes;
  };
  // Fits the smallest packets of any network in use, with the headers of IPv6 and of tunnels.
  static constexpr size_t kMaxDatagramBytes = 1400;

  // `peers` outlives it.
  Gossip(NodeId self, const Options& options, Peers& peers);

  // Outgoing packets carry this id, and incoming packets with another id are refused.
  void SetCluster(uint64_t cluster_id) { cluster_id_ = cluster_id; }
  void SetKeys(const Keys& keys) { keys_ = keys; }
  // Outgoing packets carry this epoch of this node's topology.
  void SetEpoch(uint64_t epoch) { epoch_ = epoch; }
  // From the next OnTime on.
  void SetMembers(std::span<const Member> members);

  // --- Inputs

  // The link to the peer is up. A peer that counts as suspect or dead is told so, and can refute.
  void PeerUp(NodeId peer, int64_t now_us);
  // The link to the peer has broken, or the peer is silent. See Swim::Doubt.
  void Doubt(NodeId peer, int64_t now_us);
  // A datagram came in, from wherever.
  void OnDatagram(std::string_view bytes, int64_t now_us);
  // The same over the link to a member.
  void OnTalk(NodeId from, std::string_view bytes, int64_t now_us);
  // Sends the peer a WorkNotice, if the peer is linked.
  void TellOfWork(NodeId peer, int64_t worked_us, int64_t now_us);
  void OnTime(int64_t now_us);
  int64_t NextDeadline() const;

  // --- Outputs

  // Returns the datagrams since the last call, in order. Packets for links go directly to `peers`.
  std::vector<Datagram> TakeDatagrams() { return std::exchange(datagrams_, {}); }
  // The notices that linked members have sent since the last call.
  std::vector<WorkNotice> TakeNotices() { return std::exchange(notices_, {}); }
  // Returns a notice of this node, without its times.
  WorkNotice OwnNotice() const {
    return {.cluster_id = cluster_id_, .from = self_, .incarnation = options_.incarnation};
  }

  const Swim& swim() const { return swim_; }
  struct Statistics {
    uint64_t datagrams_sent = 0;
    uint64_t bytes_sent = 0;  // in datagrams
    uint64_t datagrams_received = 0;
    uint64_t bytes_received = 0;
    uint64_t refused = 0;  // packets that are forged, not from a member, or not understood
  };
  const Statistics& statistics() const { return statistics_; }

 private:
  // Carries out Swim's outputs: sends its packets, and accuses the peers that it doubts.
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
  std::optional<std::vector<NodeId>> new_others_;  // the other members, until the next OnTime
  std::vector<Datagram> datagrams_;
  std::vector<WorkNotice> notices_;
  std::map<NodeId, std::pair<uint64_t, int64_t>> last_notices_;  // incarnation and time
  Statistics statistics_;
};

}  // namespace cartwheel::cluster
