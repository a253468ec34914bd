#include "server/calls/watch_calls.h"

#include <string>
#include <vector>

#include "resp/reply_values.h"
#include "server/calls/session_parts.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

void WatchCalls::Watch(Session& session, const Command& command, Args keys, cluster::Time now) {
  std::vector<std::string_view> args = {"dyn.version"};
  for (const std::string_view key : keys) {
    if (clients_.watches().Watch(session, {.database = session.database, .key = std::string(key)}))
      args.push_back(key);
  }
  if (args.size() == 1) return session.writer().Ok();
  const std::optional<Args> stored = stored_.Of(*FindCommand(args[0]), args, session.database);
  if (!stored) return results_.push_back({Reserve(session, &command), ErrorReply(kKeysPaused)});
  if (args.size() == 2 && WatchLocally(session, *stored, now)) return;
  const CallOptions options{.database = session.database, .levels = session.present_levels()};
  fan_out_.Scatter(Reserve(session, &command), *FindCommand(args[0]), *stored, options, now);
  clients_.Hold(session, AwaitsCalls{kNoReply});
}

// Reads the state of one key under the lease. Returns false if the owners have to be asked.
bool WatchCalls::WatchLocally(Session& session, Args args, cluster::Time now) {
  CallOptions options = OptionsOf(session);
  options.session = &session.seen;
  Reply state;
  resp::ReplyWriter writer(state.bytes, session.protocol);
  writer.Array(1);
  const size_t head = state.bytes.size();
  if (session.replies.awaited() > 0 ||
      !router_.ReadLocally(*FindCommand(args[0]), args, options, now, writer, local_read_) ||
      !ErrorTextOf(std::string_view(state.bytes).substr(head)).empty())
    return false;
  TakeStates(session.transaction, state);
  session.writer().Ok();
  return true;
}

void WatchCalls::TakeStates(Transaction& transaction, Reply& reply) {
  if (reply.summary.is_error()) {
    // Without the states EXEC could not detect a change, so it must fail. WATCH returns the error.
    transaction.watched_key_changed = true;
    return;
  }
  resp::ReplyValues states(reply.bytes);
  for (WatchedKey& key : transaction.watched) {
    if (key.state.empty()) key.state = states.TakeText();
  }
  reply = OkReply();
}

}  // namespace cartwheel::server
