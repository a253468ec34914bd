// The clients that have sent MONITOR, and the line that they get for each command.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/client/session.h"
#include "server/table/command.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Monitors {
 public:
  // The nodes whose commands a monitor sees.
  enum class Scope : uint8_t { kThisNode, kAllNodes };
  using Relay = std::function<void(std::string_view line)>;

  // `delivered` is called for each session that has got a line.
  explicit Monitors(std::function<void(Session&)> delivered) : delivered_(std::move(delivered)) {}

  // The session must not be a monitor yet.
  void Add(Session& session, Scope scope);
  void Remove(Session& session);
  // Shows a command that runs on this node.
  void Feed(const Session& from, const Command& command, Args args, Now now) {
    if (wants_lines()) Write(from, command, args, now);
  }
  bool wants_lines() const { return !monitors_.empty() || relay_; }

  // ---- in a cluster

  bool wants_other_nodes() const { return of_all_nodes_ > 0; }
  void ShowOfOtherNode(std::string_view line) { Show(line, Scope::kAllNodes); }
  // `relay` gets each line of this node. It is nullptr while no other node has a monitor.
  void SetRelay(Relay relay) { relay_ = std::move(relay); }
  // A script may have to begin again, and monitors should see its calls once. So the lines of its
  // calls are held between these two functions, and dropped unless `shows` is true.
  void HoldScriptLines() { holds_script_lines_ = true; }
  void ReleaseScriptLines(bool shows);
  // Another node decides whether WATCH stops a transaction. So the client's lines are held between
  // these two functions, and only EXEC is shown unless the transaction `may_have_run`.
  void HoldTransaction(const Session& from) { transactions_.try_emplace(from.id); }
  void ReleaseTransaction(const Session& from, bool may_have_run);
  std::vector<Session*> OfAllNodes() const;

 private:
  struct Watcher {
    Session* session;
    Scope scope;
  };
  struct HeldLine {
    std::string text;
    bool is_exec;
  };

  void Write(const Session& from, const Command& command, Args args, Now now);
  void Spread(std::string_view line);
  void Show(std::string_view line, Scope needed);

  std::function<void(Session&)> delivered_;
  std::map<SessionId, Watcher> monitors_;
  size_t of_all_nodes_ = 0;
  Relay relay_;
  bool holds_script_lines_ = false;
  std::vector<std::string> held_;
  size_t held_bytes_ = 0;
  std::map<SessionId, std::vector<HeldLine>> transactions_;
};

}  // namespace cartwheel::server
