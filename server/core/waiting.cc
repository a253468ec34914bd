// Clients that wait for something to take from a key, on a node without peers.
#include <utility>

#include "server/core/server.h"

namespace cartwheel::server {

// `args`: of a command that has just found nothing.
void Server::WaitForKeys(Session& session, const Command& command, Args args, Now now) {
  std::string nothing;
  resp::ReplyWriter(nothing, session.protocol).NullArray();
  const int64_t timeout_ms = TimeoutOf(request_.operation);
  const int64_t until_us = timeout_ms == 0 ? INT64_MAX : now.monotonic_us + timeout_ms * 1000;
  ReplyLater(session, until_us, std::move(nothing));
  waiting_.Add(session.id, command, args, WaitedFor(request_));
}

// After a command, a transaction or a script has ended. What a client takes may give others
// something, as BLMOVE does.
void Server::ServeWaiting(Now now) {
  if (gateway_ != nullptr) return;  // it looks at them itself
  while (const auto key = changed_keys_.Take()) {
    if (store_.page_work().IsHeld({key->first, key->second})) continue;  // it is noted again
    for (const SessionId id : waiting_.WaitingFor(*key)) {
      const auto value =
          store_.Read({key->first, key->second}, now.unix_ms(), /*leaves_packed=*/true);
      if (!value || !*value) break;  // the clients before this one have taken all
      const auto session = sessions_.find(id);
      if (session != sessions_.end()) TryToServe(*session->second, *key, (*value)->type, now);
    }
  }
}

// Of several keys that its command names, it takes from the one that has changed.
void Server::TryToServe(Session& session, const StoredKey& key, cluster::Type type, Now now) {
  const WaitingClients::Request* const waiting = waiting_.Find(session.id);
  if (waiting == nullptr) return;
  const cluster::KeyRef ref{key.first, key.second};
  const std::vector<std::string_view> args(waiting->args.begin(), waiting->args.end());
  const auto parsed = executor_.Parse(*waiting->command, args, session.database, request_);
  if (!parsed || type != AbsentIs(request_.operation)) return;
  ChooseKey(request_, ref);
  const size_t begin = session.output.size();
  resp::ReplyWriter reply = session.writer();
  executor_.LetWait(true);
  executor_.Run(request_, {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us}, reply);
  executor_.LetWait(false);
  if (executor_.waits()) return;
  const bool is_silent = session.silent();
  waiting_.Remove(session.id);
  is_silent ? session.output.resize(begin)
            : session.data_replies.push_back({begin, session.output.size(), true});
  session.last_active_us = now.monotonic_us;
  Touch(session);
  if (session.input.empty()) return Release(session);
  // What it has sent since runs in the next turn.
  session.waiting_reply.clear();
  session.waiting_until_us = now.monotonic_us;
  next_wake_us_ = now.monotonic_us;
}

}  // namespace cartwheel::server
