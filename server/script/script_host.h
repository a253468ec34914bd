// What a running script asks of the server.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "resp/reply_writer.h"
#include "server/text/args.h"
#include "server/text/log.h"

namespace cartwheel::server {

using ScriptLogLevel = LogLevel;

class ScriptHost {
 public:
  virtual ~ScriptHost() = default;
  // Runs one command, but no other script. Appends one whole reply in `protocol`. An error that the
  // server has already counted is an error reply like any other.
  virtual void Call(Args args, resp::Protocol protocol, std::string& reply) = 0;
  // Only with ScriptEngine::Options::pauses_for_commands: announces the next Call, before which the
  // script is paused. A Call from a place where Lua cannot pause may come without this.
  virtual void Announce(Args /*args*/, resp::Protocol /*protocol*/) {}
  // redis.acl_check_cmd. Returns nullopt if there is no such command.
  virtual std::optional<bool> MayCall(Args args) = 0;
  virtual void Log(ScriptLogLevel level, std::string_view text) = 0;  // redis.log
};

}  // namespace cartwheel::server
