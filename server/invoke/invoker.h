// Runs one command that has passed its checks, for a client, for EXEC or for a script. It notes the
// command in the statistics and shows it to monitors.
#pragma once

#include "server/client/session.h"
#include "server/execute/executor.h"
#include "server/execute/stored_args.h"
#include "server/table/handlers.h"
#include "server/table/parts.h"

namespace cartwheel::server {

// Returns the error if the session's user may not read the keys that a SORT pattern names, or "".
std::string WhyOptionIsDenied(const Session& session, const Command& command, Args args);

class Invoker {
 public:
  // Both arguments must outlive this object. The objects in `parts` need not be constructed yet.
  Invoker(const Parts& parts, Executor& executor);
  ~Invoker();

  // Runs the command, which writes its reply to the session's output or reserves a pending reply.
  void Call(Session& session, const Command& command, Args args, Now now);
  // Like Call, but without statistics and monitors, for a command that was already counted.
  void CallUncounted(Session& session, const Command& command, Args args, Now now);

  // Returns the commit that the command's reply depends on, if the reply is written now.
  Position PositionOf(const Command& command) const;

 private:
  bool IsDenied(CommandContext& context);
  void Run(CommandContext& context);
  void Track(const CommandContext& context);
  void RunInView(CommandContext& context);

  const Parts& parts_;
  Executor& executor_;
  StoredArgs stored_{executor_.tagging()};
  OperationRequest request_;  // scratch, reused
};

}  // namespace cartwheel::server
