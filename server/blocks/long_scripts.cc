#include "server/blocks/long_scripts.h"

#include <tuple>

#include "server/peers/node_driver.h"

namespace cartwheel::server {

// A coordinator that has fallen silent keeps no node busy.
const BlockRunner::Paused* LongScripts::FindForwarded() const {
  for (const auto& [peer, each] : elsewhere_) {
    if (each.forwarded && member_.node().peers().IsHealthy(peer)) return &*each.forwarded;
  }
  return nullptr;
}

std::optional<std::string> LongScripts::Kill(bool function) {
  if (blocks_.paused() || elsewhere_.empty()) return blocks_.Kill(function);
  for (const auto& [peer, each] : elsewhere_) {
    if (WhyNotKill(each.script, function)) continue;
    member_.node().peers().SendAnyway(peer, cluster::KillScript{function});
    return std::nullopt;
  }
  return WhyNotKill(elsewhere_.begin()->second.script, function);
}

void LongScripts::PeerUp(cluster::NodeId peer, Now /*now*/) {
  if (told_.runs) Tell(peer);
}

void LongScripts::On(cluster::NodeId from, const cluster::LongScript& script, Now now) {
  elsewhere_.erase(from);
  if (!script.runs) return;
  Elsewhere& added = elsewhere_[from];
  added.script = {
      .runs = true, .is_function = script.is_function, .is_killable = script.is_killable};
  if (script.command.empty()) return;
  added.forwarded = {.name = std::string(script.command.size() > 1 ? script.command[1] : ""),
                     .command = {script.command.begin(), script.command.end()},
                     .began_us = now.monotonic_us - config_.lua_time_limit * 1000,
                     .is_function = script.is_function};
}

// The script may have ended meanwhile.
void LongScripts::On(cluster::NodeId /*from*/, const cluster::KillScript& kill, Now /*now*/) {
  std::ignore = blocks_.Kill(kill.is_function);
}

void LongScripts::EndTurn(bool /*has_own_replies*/, Now /*now*/) {
  if (!blocks_.paused() && !told_.runs) return;
  const int64_t began_us = blocks_.paused_block().began_us;
  if (blocks_.long_script() == told_ && began_us == told_began_us_) return;
  told_ = blocks_.long_script();
  told_began_us_ = began_us;
  for (const cluster::NodeId peer : member_.node().peers().health().Linked()) Tell(peer);
}

void LongScripts::Tell(cluster::NodeId peer) const {
  cluster::Peers& peers = member_.node().peers();
  cluster::LongScript message = told_;
  if (const BlockRunner::Paused& script = blocks_.paused_block();
      told_.runs && peer == script.gateway)
    message.command.assign(script.command.begin(),
                           script.is_function ? script.command.end() : script.command.begin() + 1);
  peers.SendAnyway(peer, message);
}

}  // namespace cartwheel::server
