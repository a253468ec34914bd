// Says which protocol all members speak. It is the only gate for messages and formats that the
// previous release lacks: no other part asks what a peer runs.
//
// It never names a protocol that a member may lack. So a member counts with kOldestProtocol until
// it has said more in a Hello to this process. Nothing is stored, since a member may go back to the
// previous release while this node is away, and that release has to read the members' record.
#pragma once

#include <boost/container/flat_map.hpp>
#include <span>
#include <vector>

#include "cluster/base/node_id.h"
#include "cluster/wire/protocol.h"

namespace cartwheel::cluster {

class ClusterVersion {
 public:
  void SetPeers(std::span<const NodeId> peers);
  // Notes the newest protocol in the node's Hello. The node need not be a peer yet, since a Hello
  // may come before the topology that makes its sender a member.
  void Learn(NodeId node, Protocol newest);

  // Returns the newest protocol that all members speak, this node and the absent ones too.
  Protocol common() const { return common_; }
  bool AllSpeak(Protocol protocol) const { return protocol <= common_; }

 private:
  void FindCommon();

  std::vector<NodeId> peers_;
  boost::container::flat_map<NodeId, Protocol> newest_;
  Protocol common_ = kNewestProtocol;
};

}  // namespace cartwheel::cluster
