#include "server/client/tracking.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

void Tracking::Enable(Session& session, std::span<const std::string_view> prefixes) {
  ReadFeed();
  clients_.insert(session.id);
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
  overtaken_.erase(session.id);
  if (has_clients()) return;
  keys_.clear();
  items_ = 0;
}

void Tracking::NoteRead(Session& session, const Command& command, Args args) {
  const TrackingModes& modes = session.tracking;
  if (!modes.is_on || modes.broadcasts || modes.opts_in != modes.is_next_special) return;
  ReadFeed(session.id);
  KeyIndexesOf(command, args, key_indexes_);
  for (const size_t index : key_indexes_) {
    auto key = keys_.lower_bound(args[index]);
    if (key == keys_.end() || key->first != args[index])
      key = keys_.try_emplace(key, std::string(args[index]));
    const auto at = std::ranges::lower_bound(key->second, session.id);
    if (at != key->second.end() && *at == session.id) continue;
    key->second.insert(at, session.id);
    ++items_;
  }
}

void Tracking::ReadFeed(SessionId writer) {
  if (!has_clients()) {
    position_ = feed_.end();
    return;
  }
  feed_.ReadFrom(position_, [&](const cluster::KeyEvent& event) {
    if (!event.names_key()) return VoidAll();
    Invalidate(event.key, event.cause == cluster::Cause::kWrite ? writer : 0);
  });
}

void Tracking::Invalidate(std::string_view key, SessionId writer) {
  for (auto& [name, prefix] : prefixes_) {
    if (!key.starts_with(name)) continue;
    const auto [changed, is_new] = prefix.changed.emplace(key, writer);
    if (!is_new && changed->second != writer) changed->second = 0;
  }
  if (const auto found = keys_.find(key); found != keys_.end()) Forget(found, writer);
}

void Tracking::Forget(Keys::iterator key, SessionId writer) {
  const std::string_view name = key->first;
  for (const SessionId id : key->second) {
    Session* const session = find_(id);
    if (session == nullptr || !session->tracking.is_on || session->tracking.broadcasts) continue;
    if (id != writer || !session->tracking.skips_own_writes) Tell(*session, std::span(&name, 1));
  }
  items_ -= key->second.size();
  keys_.erase(key);
}

void Tracking::VoidAll() {
  for (const SessionId id : clients_) Tell(*find_(id), std::nullopt);
  keys_.clear();
  items_ = 0;
}

void Tracking::EndTurn() {
  ReadFeed();
  for (auto& [name, prefix] : prefixes_) Broadcast(prefix);
  while (config_.tracking_table_max_keys != 0 && keys_.size() > config_.tracking_table_max_keys) {
    auto key = keys_.upper_bound(evicted_);
    if (key == keys_.end()) key = keys_.begin();
    evicted_ = key->first;
    Forget(key, 0);
  }
  std::erase_if(overtaken_, [this](const auto& each) {
    Session& session = *find_(each.first);
    if (session.replies.IsPending(each.second.read)) return false;
    const std::vector<std::string_view> names(each.second.keys.begin(), each.second.keys.end());
    Send(session, each.second.is_all ? Names() : Names(names));
    return true;
  });
}

void Tracking::Broadcast(Prefix& prefix) {
  if (prefix.changed.empty()) return;
  std::vector<std::string_view> names;
  for (const SessionId id : prefix.clients) {
    Session& session = *find_(id);
    names.clear();
    for (const auto& [key, writer] : prefix.changed) {
      if (writer != id || !session.tracking.skips_own_writes) names.push_back(key);
    }
    if (!names.empty()) Tell(session, names);
  }
  prefix.changed.clear();
}

// A read that is under way at other nodes may still bring the old value.
void Tracking::Tell(Session& session, Names names) {
  constexpr size_t kMostOvertaken = 1024;  // beyond it the whole cache is void
  Send(session, names);
  if (!session.replies.IsPending(session.tracking.last_read)) return;
  Overtaken& overtaken = overtaken_[session.id];
  // Otherwise a busy pipeline would put the repetition off for ever.
  if (overtaken.read != kNoReply && !session.replies.IsPending(overtaken.read)) {
    const std::vector<std::string_view> due(overtaken.keys.begin(), overtaken.keys.end());
    Send(session, overtaken.is_all ? Names() : Names(due));
    overtaken = {};
  }
  overtaken.read = session.tracking.last_read;
  overtaken.is_all |= !names || overtaken.keys.size() + names->size() > kMostOvertaken;
  if (overtaken.is_all) return;
  for (const std::string_view name : *names) overtaken.keys.emplace(name);
}

void Tracking::Send(Session& session, Names names) {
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
  names ? push.Array(names->size()) : push.Null();
  for (const std::string_view name : names.value_or(std::span<const std::string_view>()))
    push.Bulk(name);
  touch_(*receiver);
}

}  // namespace cartwheel::server
