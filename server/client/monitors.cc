#include "server/client/monitors.h"

#include "server/client/telemetry.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Beyond this, a script's lines are shown at once, and a second run of it shows them again.
constexpr size_t kMostHeldBytes = 1UL << 20;

// Returns the client's address as MONITOR shows it: for a Unix socket, without the ":0" at its end.
std::string MonitorAddress(const Endpoint& endpoint) {
  if (!endpoint.unix_socket) return endpoint.address;
  return "unix:" + endpoint.address.substr(0, endpoint.address.rfind(':'));
}

std::string MonitorLine(const Session& from, const Command& command, Args args, Now now) {
  const std::string micros = std::to_string(now.unix_us % 1'000'000);
  std::string line = std::to_string(now.unix_s()) + '.' + std::string(6 - micros.size(), '0') +
                     micros + " [" + std::to_string(from.database) + ' ' +
                     MonitorAddress(from.endpoint) + ']';
  for (const std::string_view arg : WithoutSecrets(command, args)) {
    line += ' ';
    line += Quoted(arg);
  }
  return line;
}

}  // namespace

void Monitors::Add(Session& session, Scope scope) {
  session.monitoring = true;
  monitors_.emplace(session.id, Watcher{&session, scope});
  if (scope == Scope::kAllNodes) ++of_all_nodes_;
}

void Monitors::Remove(Session& session) {
  if (!std::exchange(session.monitoring, false)) return;
  if (monitors_.extract(session.id).mapped().scope == Scope::kAllNodes) --of_all_nodes_;
}

void Monitors::ReleaseScriptLines(bool shows) {
  holds_script_lines_ = false;
  held_bytes_ = 0;
  const std::vector<std::string> lines = std::exchange(held_, {});
  if (!shows) return;
  for (const std::string& line : lines) Spread(line);
}

void Monitors::ReleaseTransaction(const Session& from, bool may_have_run) {
  const auto held = transactions_.extract(from.id);
  if (held.empty()) return;
  for (const HeldLine& line : held.mapped()) {
    if (may_have_run || line.is_exec) Spread(line.text);
  }
}

std::vector<Session*> Monitors::OfAllNodes() const {
  std::vector<Session*> sessions;
  for (const auto& [id, monitor] : monitors_) {
    if (monitor.scope == Scope::kAllNodes) sessions.push_back(monitor.session);
  }
  return sessions;
}

void Monitors::Write(const Session& from, const Command& command, Args args, Now now) {
  std::string line = MonitorLine(from, command, args, now);
  if (const auto held = transactions_.find(from.id); held != transactions_.end())
    return held->second.push_back({std::move(line), command.HasTrait(kRunsQueue)});
  if (!holds_script_lines_ || !from.is_script()) return Spread(line);
  held_bytes_ += line.size();
  held_.push_back(std::move(line));
  if (held_bytes_ > kMostHeldBytes) ReleaseScriptLines(true);
}

void Monitors::Spread(std::string_view line) {
  Show(line, Scope::kThisNode);
  if (relay_) relay_(line);
}

void Monitors::Show(std::string_view line, Scope needed) {
  for (const auto& [id, monitor] : monitors_) {
    if (monitor.scope < needed || monitor.session->silent()) continue;
    monitor.session->push_writer().SimpleString(line);
    delivered_(*monitor.session);
  }
}

}  // namespace cartwheel::server
