#include "server/core/redirect.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "server/peers/cluster_errors.h"
#include "server/peers/node_driver.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

// What a request needs, of which there should be one.
struct SlotsOfKeys {
  std::optional<cluster::Slot> slot;
  bool several = false;

  void Add(std::string_view key) {
    const cluster::Slot another = cluster::RedisSlotOf(key);
    several = several || slot.value_or(another) != another;
    slot = another;
  }
};

constexpr std::string_view kMoved = "MOVED ";

size_t HashOf(Args args) {
  size_t hash = args.size();
  for (const std::string_view arg : args) {
    hash = hash * 1'000'003 + storage::KeyedHash(arg);
  }
  return hash;
}

// Whoever follows a redirection does not come back with the same request. Who does, twice, cannot
// go there: the node named is lost and we do not know it yet, its address is not one for this
// client, or the client holds it for lost (phpredis does, for good, once ten attempts to connect
// have failed). It would ask again until its time is up, when any node can serve it.
//
// A request is the same only with all its arguments, and again only once the reply has left: of
// what is sent at once everything is sent away, lest the client's own order be turned round.
bool HasGoneInVain(Session& session, Args args, uint64_t turn) {
  constexpr int kInVain = 2;
  SentAway& last = session.sent_away;
  const size_t request = HashOf(args);
  if (last.request != request) last = {.request = request};
  if (last.turn != turn) {
    last.turn = turn;
    ++last.times;
  }
  return last.times > kInVain;
}

bool OnlyReads(const Session& session, const Command& command) {
  if (command.HasTrait(kRunsQueue)) return !session.transaction.HasQueued(kWrite);
  return (command.flags & kReadOnly) != 0;
}

// To the owner with which CLUSTER SLOTS lists it. Whoever stands in for lost owners may as well be
// this node.
std::string RedirectionOf(const Member& member, cluster::Slot slot, const Session& session) {
  const auto owners = member.node().ring().OwnersOf(cluster::PartitionOf(slot));
  const cluster::NodeId self = member.options().self;
  if (std::ranges::find(owners, self) != owners.end()) return {};
  for (const cluster::NodeId owner : owners) {
    const ClusterMap::Node node = member.NodeFor(owner, session);
    if (node.listed()) return Moved(slot, node.address);
  }
  return {};
}

// EXEC is about all that was queued.
std::string WhatSendsElsewhere(const Member& member, const Session& session, const Command& command,
                               Args args) {
  SlotsOfKeys slots;
  bool has_rule = false;  // then the key does not lie in the slot that the client knows
  std::vector<size_t> indexes;
  const auto add = [&](const Command& of, Args arguments) {
    KeyIndexesOf(of, arguments, indexes);
    for (const size_t index : indexes) {
      slots.Add(arguments[index]);
      has_rule |= !member.tagging().Find({session.database, arguments[index]}).tag.empty();
    }
  };
  add(command, args);
  if (command.HasTrait(kRunsQueue)) {
    for (const QueuedCommand& queued : session.transaction.queue) {
      add(*queued.command, queued.views());
    }
  }
  if (slots.several) return std::string(kCrossSlot);
  if (!slots.slot || has_rule || session.settings.asking) return {};
  if (session.settings.reads_anywhere && OnlyReads(session, command)) return {};
  return RedirectionOf(member, *slots.slot, session);
}

}  // namespace

std::string WhyElsewhere(const Member& member, Session& session, const Command& command, Args args,
                         uint64_t turn) {
  std::string error = WhatSendsElsewhere(member, session, command, args);
  if (session.transaction.is_open || !error.starts_with(kMoved)) {
    session.sent_away = {};
    return error;
  }
  return HasGoneInVain(session, args, turn) ? "" : error;
}

}  // namespace cartwheel::server
