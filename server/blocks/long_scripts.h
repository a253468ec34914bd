// Scripts that have outrun lua-time-limit, at this node or at another one.
//
// The coordinator that runs such a script tells its peers, and again when it has ended. So SCRIPT
// KILL and FUNCTION KILL work at any node. Two nodes are busy meanwhile, as one Redis would be: the
// coordinator, and the gateway that the script came from. The others serve what they can.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "cluster/wire/client_news.h"
#include "server/blocks/block_runner.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class LongScripts final : public TurnPart {
 public:
  // All outlive it.
  LongScripts(const Config& config, BlockRunner& blocks, const Member& member)
      : config_(config), blocks_(blocks), member_(member) {}

  // Returns the script that this node is busy with, or nullptr.
  const BlockRunner::Paused* busy_with() const {
    if (blocks_.paused()) return &blocks_.paused_block();
    return elsewhere_.empty() ? nullptr : FindForwarded();
  }
  // As BlockRunner::Kill. If this node runs no long script, it is about one of a peer.
  std::optional<std::string> Kill(bool function);

  void PeerUp(cluster::NodeId peer, Now now) override;
  void PeerDown(cluster::NodeId peer, Now /*now*/) override { elsewhere_.erase(peer); }
  void On(cluster::NodeId from, const cluster::LongScript& script, Now now);
  void On(cluster::NodeId from, const cluster::KillScript& kill, Now now);
  void EndTurn(bool has_own_replies, Now now) override;

 private:
  struct Elsewhere {
    cluster::LongScript script;                    // without its command
    std::optional<BlockRunner::Paused> forwarded;  // if this node is its gateway
  };

  const BlockRunner::Paused* FindForwarded() const;
  void Tell(cluster::NodeId peer) const;

  const Config& config_;
  BlockRunner& blocks_;
  const Member& member_;
  cluster::LongScript told_;
  int64_t told_began_us_ = 0;
  std::map<cluster::NodeId, Elsewhere> elsewhere_;
};

}  // namespace cartwheel::server
