// Commands on the whole keyspace: walks that a node without peers answers by itself, and for which
// others ask all nodes.
#include <utility>

#include "server/core/server.h"
#include "server/ops/encodings.h"
#include "server/peers/gateway.h"
#include "server/peers/keyspace_walk.h"
#include "server/table/handlers.h"

namespace cartwheel::server {
namespace {

// Here nothing else is asked of keys.
std::vector<std::string> TypesOf(const KeyspaceWalk::Ask& ask, cluster::LocalStore& store,
                                 Now now) {
  std::vector<std::string> replies;
  for (const std::string& key : ask.keys) {
    const auto value = store.Read({ask.database, key}, now.unix_ms());
    const bool is_there = value && value->has_value();
    std::string& reply = replies.emplace_back("+");
    reply.append(is_there ? NameOf((*value)->type) : "none").append("\r\n");
  }
  return replies;
}

}  // namespace

bool Server::IsToldShare(const Session& session, const KeyspaceRequest& request) const {
  if (request.kind == WalkKind::kDbSize && session.survey == Survey::kKnowsNodes) return true;
  const bool adds_up = request.kind == WalkKind::kDbSize || request.kind == WalkKind::kScan ||
                       request.kind == WalkKind::kKeys;
  return adds_up && AddsUp(session);
}

void Server::Walk(CommandContext& context) {
  Session& session = context.session;
  auto request = ParseKeyspaceRequest(context.command, context.args);
  if (!request) return context.reply.Error(request.error());
  if (gateway_ == nullptr) {
    const KeyspaceWalk walk(*request, session.database, session.protocol, NextRandom());
    return context.reply.Raw(WalkHere(walk, context.now));
  }
  if (IsToldShare(session, *request)) request->share.emplace(MapOfCluster(session));
  const Gateway::Place place = TakeLatePlace(session);
  const Coordination::Terms terms{.database = session.database,
                                  .protocol = session.protocol,
                                  .levels = session.command_levels.value_or(session.levels),
                                  .writes = &session.seen.writes()};
  session.late.back().command = &context.command;
  gateway_->BeginWalk(place, *request, terms, NextRandom(), context.now);
  WaitForLate(session);
}

// A node without peers has every key: what the walk asks for is there at once.
std::string Server::WalkHere(KeyspaceWalk walk, Now now) {
  KeyspaceWalk::Step step = walk.Begin(false);
  while (!std::holds_alternative<KeyspaceWalk::Done>(step)) {
    if (const auto* flush = std::get_if<KeyspaceWalk::DeleteAll>(&step)) {
      DeleteAll(flush->database, now);
      step = walk.Deleted();
      continue;
    }
    if (const auto* ask = std::get_if<KeyspaceWalk::Ask>(&step)) {
      step = walk.Answered(TypesOf(*ask, store_, now));
      continue;
    }
    const auto& list = std::get<KeyspaceWalk::List>(step);
    KeyspaceWalk::Page page{
        .keys = {}, .next = list.until, .database_keys = store_.counts(list.database).keys};
    if (list.count > 0) {
      cluster::KeyPage listed =
          store_.List(list.database, list.from, list.until, list.count, now.unix_ms());
      page.next = listed.next;
      for (std::string& key : listed.keys) {
        page.keys.push_back({.key = std::move(key), .agreed = true});
      }
    }
    step = walk.Listed(std::move(page));
  }
  return std::move(std::get<KeyspaceWalk::Done>(step).reply);
}

// Of one database, or of all. Watched keys that are there change, absent ones do not.
void Server::DeleteAll(std::optional<cluster::Database> database, Now now) {
  watches_.TouchIf([&](const cluster::KeyRef& ref) {
    if (database && ref.database != *database) return false;
    const auto value = store_.Read(ref, now.unix_ms());
    return !value || value->has_value();
  });
  database ? store_.Flush(*database) : store_.FlushAll();
  executor_.NoteChange();
}

}  // namespace cartwheel::server
