#include "server/client/tracking.h"

#include <algorithm>
#include <utility>

#include "cluster/base/stored_name.h"

namespace cartwheel::server {
namespace {

// Returns the client's latest reply that is sure to come. That of a BLPOP may never come.
ReplyId LatestReplyOf(const Session& session) {
  ReplyId blocking = kNoReply;
  if (const auto* const calls = std::get_if<AwaitsCalls>(&session.wait)) blocking = calls->blocking;
  if (const auto* const blocked = std::get_if<Blocked>(&session.wait)) blocking = blocked->reply;
  return blocking == kNoReply ? session.replies.last_id() : blocking - 1;
}

}  // namespace

void Tracking::Enable(Session& session, std::span<const std::string_view> prefixes) {
  ReadFeed();
  clients_.insert(session.id);
  if (session.tracking.skips_own_writes) session.seen.writes().KeepLatest();
  for (const std::string_view prefix : prefixes) {
    session.tracking.prefixes.emplace(prefix);
    prefixes_[std::string(prefix)].clients.insert(session.id);
  }
}

void Tracking::Disable(Session& session) {
  if (clients_.erase(session.id) == 0) return;
  for (const std::string& name : std::exchange(session.tracking, {}).prefixes) {
    const auto prefix = prefixes_.find(name);
    prefix->second.clients.erase(session.id);
    if (prefix->second.clients.empty()) prefixes_.erase(prefix);
  }
  waiting_.erase(session.id);
  if (has_clients()) return;
  keys_.clear();
  items_ = 0;
}

void Tracking::NoteRead(Session& session, const Command& command, Args args) {
  if (!session.tracking.tracks_reads()) return;
  ReadFeed(session.id);
  RememberKeys(session.id, command, args);
}

void Tracking::NoteLaterRead(SessionId reader, const Command& command, Args args) {
  if (!clients_.contains(reader)) return;
  ReadFeed();
  RememberKeys(reader, command, args);
}

void Tracking::RememberKeys(SessionId reader, const Command& command, Args args) {
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) Remember(args[index], reader);
}

void Tracking::Remember(std::string_view name, SessionId reader) {
  auto key = keys_.lower_bound(name);
  if (key == keys_.end() || key->first != name) key = keys_.try_emplace(key, std::string(name));
  const auto at = std::ranges::lower_bound(key->second, reader);
  if (at != key->second.end() && *at == reader) return;
  key->second.insert(at, reader);
  ++items_;
}

// The change that has ended the wait has used up the tracking of the key, and the next change may
// be here already.
void Tracking::NoteServed(Session& session, const Command& command) {
  const TrackingModes& modes = session.tracking;
  if (!modes.is_on || modes.broadcasts || !command.HasFlag(kReadOnly)) return;
  const std::vector<std::string_view> args(session.blocked_in.begin(), session.blocked_in.end());
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) Tell(session, {{std::string(args[index]), {}}});
}

void Tracking::ReadFeed(SessionId writer) {
  if (!has_clients()) {
    position_ = feed_.end();
    return;
  }
  feed_.ReadFrom(position_, [&](const cluster::KeyEvent& event) {
    if (event.cause == cluster::Cause::kCommitFailed) return InvalidateAll();
    if (!event.names_key()) return VoidAll();
    const Writer by{event.cause == cluster::Cause::kWrite ? writer : 0, event.write};
    TellPrefixes(cluster::ClientNameOf(event.key), by);
    TellReaders(cluster::ClientNameOf(event.key), by);
  });
}

bool Tracking::HasPrefixOf(std::string_view key) const {
  return std::ranges::any_of(prefixes_,
                             [key](const auto& each) { return key.starts_with(each.first); });
}

void Tracking::TellPrefixes(std::string_view key, const Writer& writer) {
  for (auto& [name, prefix] : prefixes_) {
    if (!key.starts_with(name)) continue;
    const auto [changed, is_new] = prefix.changed.emplace(key, writer);
    if (is_new) continue;
    Writer& only = changed->second;
    if (only.session != writer.session) only.session = 0;
    if (only.write != writer.write) only.write = {};
  }
}

void Tracking::TellReaders(std::string_view key, const Writer& writer) {
  if (const auto found = keys_.find(key); found != keys_.end()) Forget(found, writer);
}

// A client that is not told of its own write stays tracked: it may have read the key behind it.
void Tracking::Forget(Keys::iterator key, const Writer& writer) {
  const Keys::node_type forgotten = keys_.extract(key);
  items_ -= forgotten.mapped().size();
  for (const SessionId id : forgotten.mapped()) {
    Session* const session = find_(id);
    if (session == nullptr || !session->tracking.is_on || session->tracking.broadcasts) continue;
    if (id == writer.session && session->tracking.skips_own_writes) {
      Remember(forgotten.key(), id);
    } else {
      Tell(*session, {{forgotten.key(), writer.write}});
    }
  }
}

void Tracking::VoidAll() {
  for (const SessionId id : clients_) Tell(*find_(id), {});
  keys_.clear();
  items_ = 0;
}

// Calls take long in a failure, so a client that waits for one is told at once too.
void Tracking::InvalidateAll() {
  constexpr size_t kKeysInMessage = 1024;
  const auto tell = [this](Session& session, Changes changes) {
    if (session.replies.IsPending(LatestReplyOf(session)) && !session.exec.is_running)
      Send(session, changes);
    Tell(session, std::move(changes));
  };
  std::map<SessionId, Changes> gathered;
  items_ = 0;
  for (const auto& [key, readers] : std::exchange(keys_, {})) {
    for (const SessionId id : readers) {
      if (!clients_.contains(id) || find_(id)->tracking.broadcasts) continue;
      Changes& changes = gathered[id];
      changes.push_back({key, {}});
      if (changes.size() == kKeysInMessage) tell(*find_(id), std::exchange(changes, {}));
    }
  }
  for (const SessionId id : clients_) {
    Session& session = *find_(id);
    if (session.tracking.broadcasts) Tell(session, {});
    if (!gathered[id].empty()) tell(session, std::move(gathered[id]));
  }
}

void Tracking::EndTurn() {
  ReadFeed();
  for (auto& [name, prefix] : prefixes_) Broadcast(prefix);
  while (config_.tracking_table_max_keys != 0 && keys_.size() > config_.tracking_table_max_keys) {
    auto key = keys_.upper_bound(evicted_);
    if (key == keys_.end()) key = keys_.begin();
    evicted_ = key->first;
    Forget(key, {});
  }
  for (auto next = waiting_.begin(); next != waiting_.end();)
    next = SendDue(*find_(next->first), next->second) ? waiting_.erase(next) : std::next(next);
}

void Tracking::Broadcast(Prefix& prefix) {
  if (prefix.changed.empty()) return;
  for (const SessionId id : prefix.clients) {
    Session& session = *find_(id);
    Changes changes;
    for (const auto& [key, writer] : prefix.changed) {
      if (writer.session != id || !session.tracking.skips_own_writes)
        changes.push_back({key, writer.write});
    }
    if (!changes.empty()) Tell(session, std::move(changes));
  }
  prefix.changed.clear();
}

void Tracking::Tell(Session& session, Changes changes) {
  constexpr size_t kMostWaiting = 65'536;  // keys; beyond it the whole cache is void
  const ReplyId latest = LatestReplyOf(session);
  if (!session.replies.IsPending(latest)) return Send(session, std::move(changes));
  Waiting& waiting = waiting_[session.id];
  // Calls take long in a failure, and that is when caches become void. So that is said twice,
  // unless the client's own transaction is the cause.
  if (changes.empty() || waiting.keys + changes.size() > kMostWaiting) {
    changes.clear();
    if (!session.exec.is_running) Send(session, {});
  }
  waiting.keys += changes.size();
  if (!changes.empty() || waiting.messages.empty() || !waiting.messages.back().changes.empty() ||
      waiting.messages.back().behind != latest)
    waiting.messages.push_back({latest, std::move(changes)});
}

// Returns true if no message is left.
bool Tracking::SendDue(Session& session, Waiting& waiting) {
  for (; !waiting.messages.empty(); waiting.messages.pop_front()) {
    auto& [behind, changes] = waiting.messages.front();
    if (session.replies.IsPending(behind)) return false;
    waiting.keys -= changes.size();
    Send(session, std::move(changes));
  }
  return true;
}

void Tracking::Send(Session& session, Changes changes) {
  const bool is_all = changes.empty();
  if (session.tracking.skips_own_writes) {
    std::erase_if(changes, [&](const Change& change) {
      const bool is_own = session.seen.writes().IsAmongLatest(change.write);
      if (is_own && !session.tracking.broadcasts) Remember(change.key, session.id);
      return is_own;
    });
    if (changes.empty() && !is_all) return;
  }
  const SessionId redirect = session.tracking.redirect;
  Session* const receiver = redirect == 0 ? &session : find_(redirect);
  if (receiver == nullptr) {
    session.tracking.is_redirect_broken = true;
    if (session.protocol != resp::Protocol::kResp3) return;
    resp::ReplyWriter push = session.push_writer();
    push.Push(2);
    push.Bulk("tracking-redir-broken");
    push.Integer(static_cast<int64_t>(redirect));
    return touch_(session);
  }
  const bool takes_pushes = receiver->protocol == resp::Protocol::kResp3;
  if (!takes_pushes && (redirect == 0 || !receiver->subscribed())) return;
  resp::ReplyWriter push = receiver->push_writer();
  push.Push(takes_pushes ? 2 : 3);
  push.Bulk(takes_pushes ? "invalidate" : "message");
  if (!takes_pushes) push.Bulk("__redis__:invalidate");
  is_all ? push.Null() : push.Array(changes.size());
  for (const Change& change : changes) push.Bulk(change.key);
  touch_(*receiver);
}

}  // namespace cartwheel::server
