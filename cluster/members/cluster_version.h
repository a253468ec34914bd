// Says which protocol all members speak. It is the only gate for messages and formats that the
// previous release lacks: no other part asks what a peer runs.
//
// A member counts with the protocol of its Hello to this process. One that has sent none counts
// with the protocol that all members spoke last, so no absent member closes the gate. Only the
// Hello of a member that has gone back to the previous release does.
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

  // Notes that all members spoke `common` when this node last ran, or that a peer says they do.
  void Assume(Protocol common);

  // Returns the newest protocol that all members speak, this node and the absent ones too.
  Protocol common() const { return common_; }
  bool AllSpeak(Protocol protocol) const { return protocol <= common_; }

 private:
  void FindCommon();

  std::vector<NodeId> peers_;
  boost::container::flat_map<NodeId, Protocol> newest_;
  Protocol assumed_ = kOldestProtocol;  // of the members that have sent no Hello
  Protocol common_ = kNewestProtocol;
};

}  // namespace cartwheel::cluster
