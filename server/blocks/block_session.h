// The session in which the commands of an atomic block run, on one team or on several. It makes
// Redis's checks of a script and of what the script calls, and keeps back what the block publishes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/clients.h"
#include "server/execute/block.h"
#include "server/invoke/access_control.h"
#include "server/invoke/invoker.h"
#include "server/invoke/remote_subscribers.h"
#include "server/invoke/space_limits.h"
#include "server/script/script_engine.h"

namespace cartwheel::server {

inline constexpr std::string_view kNoMatchingScript =
    "NOSCRIPT No matching script. Please use EVAL.";
inline constexpr std::string_view kNoSuchFunction = "ERR Function not found";

class BlockSession {
 public:
  struct Parts {
    const Config& config;
    Invoker& invoker;
    Clients& clients;
    const RemoteSubscribers& subscribers;
    Telemetry& telemetry;
    AccessControl& access;
    SpaceLimits& space;
    const Member& member;
  };
  // The client of a block.
  struct Client {
    cluster::Database database = 0;
    resp::Protocol protocol = resp::Protocol::kResp2;
    std::optional<std::string> user{};  // nullopt for a user that may do everything
    SessionId id = 0;                   // only on a node without peers
    cluster::NodeId gateway = cluster::kNoNode;
    bool no_touch = false;
  };

  // What `parts` refers to must outlive this object.
  explicit BlockSession(const Parts& parts);

  // Begins a block, whose commands on keys work on `view`.
  void Begin(Client client, KeyView& view, Now now);
  // Call when the block goes on in a later turn, since its user may have changed.
  void FindUser();
  Session& session() { return session_; }

  // Sets `error` if the script may not begin. Otherwise the reply is the engine's.
  ScriptEngine::State BeginScript(ScriptEngine& engine, const Command& command, Args args,
                                  const BlockArgs& parts, ScriptHost& host, int64_t slice_us,
                                  std::string& error);
  // Returns the error if the script may not call the command, which may be nullptr, or else "".
  std::string WhyNotCall(const Command* command, Args args, bool has_written);
  // As in ScriptHost.
  std::optional<bool> MayCall(Args args);
  static void Log(ScriptLogLevel level, std::string_view text);

  // Appends the reply of the last command.
  void TakeOutput(std::string& reply);
  // Defer appends the reply to a PUBLISH, whose message leaves with Publish.
  void Defer(Args args, resp::Protocol protocol, std::string& reply);
  void Publish(Now now);
  void DropDeferred() { published_.clear(); }

 private:
  std::string WhyNotRun(const ScriptFlags& flags, bool read_only);
  std::string_view WhyNoRoom(const Command& command, Args args);

  Parts parts_;
  Session session_;
  Client client_;
  Now now_;
  bool read_only_ = false;
  bool allows_oom_ = false;
  std::vector<std::vector<std::string>> published_;
};

}  // namespace cartwheel::server
