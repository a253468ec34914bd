#include "server/client/client_info.h"

#include <algorithm>

#include "server/acl/user.h"

namespace cartwheel::server {
namespace {

std::string FlagsOf(const Session& session) {
  std::string flags;
  if (session.monitoring) flags += 'O';
  if (session.settings.is_replica) flags += 'S';
  if (session.subscribed()) flags += 'P';
  if (session.transaction.is_open || session.exec.is_running) flags += 'x';
  if (session.waiting()) flags += 'b';
  if (session.tracking.is_on) flags += 't';
  if (session.tracking.is_redirect_broken) flags += 'R';
  if (session.tracking.broadcasts) flags += 'B';
  if (session.transaction.watched_key_changed) flags += 'd';
  if (session.ending == Ending::kAfterOutput) flags += 'c';
  if (session.ending == Ending::kNow) flags += 'A';
  if (session.endpoint.unix_socket) flags += 'U';
  if (session.settings.reads_anywhere) flags += 'r';
  if (session.settings.no_evict) flags += 'e';
  if (session.settings.no_touch) flags += 'T';
  return flags.empty() ? "N" : flags;
}

size_t QueuedBytes(const Session& session) {
  size_t bytes = 0;
  for (const QueuedCommand& queued : session.transaction.queue) {
    bytes += sizeof(queued);
    for (const std::string& arg : queued.args) bytes += sizeof(arg) + arg.size();
  }
  return bytes;
}

class ClientLine {
 public:
  void Add(std::string_view field, std::string_view value) {
    if (!text_.empty()) text_ += ' ';
    text_ += field;
    text_ += '=';
    text_ += value;
  }
  void Add(std::string_view field, int64_t value) { Add(field, std::to_string(value)); }
  void AddSize(std::string_view field, size_t value) { Add(field, static_cast<int64_t>(value)); }
  std::string Take() { return std::move(text_); }

 private:
  std::string text_;
};

void AddIdentity(ClientLine& line, const Session& session, Now now) {
  line.AddSize("id", session.id);
  line.Add("addr", session.endpoint.address);
  line.Add("laddr", session.endpoint.local_address);
  line.Add("fd", session.endpoint.fd);
  line.Add("name", session.settings.name);
  line.Add("age", (now.monotonic_us - session.connected_at.monotonic_us) / 1'000'000);
  line.Add("idle", (now.monotonic_us - session.last_active_us) / 1'000'000);
  line.Add("flags", FlagsOf(session));
  line.Add("db", session.database);
}

void AddState(ClientLine& line, const Session& session) {
  line.AddSize("sub", session.subscriptions.channels.size());
  line.AddSize("psub", session.subscriptions.patterns.size());
  line.AddSize("ssub", session.subscriptions.shard_channels.size());
  const size_t queued =
      session.exec.is_running ? session.exec.queue.size() : session.transaction.queue.size();
  const bool transaction = session.transaction.is_open || session.exec.is_running;
  line.Add("multi", transaction ? static_cast<int64_t>(queued) : -1);
  line.AddSize("watch", session.transaction.watched.size());
}

// Redis's `obl` and `rbs` are its fixed reply buffer: here, replies that the socket has not been
// given yet; `omem` is what the socket has been given and has not taken.
void AddBuffers(ClientLine& line, const Session& session, bool asks) {
  const size_t queued = QueuedBytes(session);
  line.AddSize("qbuf", std::max(session.input.size(), asks ? session.parser.consumed() : 0));
  line.AddSize("qbuf-free", session.input.capacity() - session.input.size());
  line.AddSize("argv-mem", 0);
  line.AddSize("multi-mem", queued);
  line.AddSize("rbs", session.replies.output().capacity());
  line.AddSize("rbp", session.replies.output().size());
  line.AddSize("obl", session.replies.output().size());
  line.AddSize("oll", session.socket.in_flight > 0 ? 1 : 0);
  line.AddSize("omem", session.socket.in_flight);
  line.AddSize("tot-mem", MemoryOf(session));
  line.Add("events", session.socket.in_flight > 0 ? "rw" : "r");
}

}  // namespace

bool IsClientName(std::string_view name) {
  return std::ranges::all_of(name, [](char c) { return c >= '!' && c <= '~'; });
}

size_t MemoryOf(const Session& session) {
  return sizeof(session) + session.input.capacity() + session.replies.output().capacity() +
         session.socket.in_flight + QueuedBytes(session);
}

std::string DescribeClient(const Session& session, Now now, bool asks) {
  ClientLine line;
  AddIdentity(line, session, now);
  AddState(line, session);
  AddBuffers(line, session, asks);
  line.Add("cmd", session.last_command != nullptr ? session.last_command->name : "NULL");
  line.Add("user", session.user == nullptr ? kDefaultUser : session.user->name());
  line.Add("redir", session.tracking.shown_redirect());
  line.Add("resp", static_cast<int64_t>(session.protocol));
  line.Add("lib-name", session.settings.library_name);
  line.Add("lib-ver", session.settings.library_version);
  return line.Take();
}

}  // namespace cartwheel::server
