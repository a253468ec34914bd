// Runs one command that has passed its checks, for a client, for EXEC or for a script. It notes the
// command in the statistics and shows it to monitors.
#pragma once

#include "server/client/session.h"
#include "server/execute/executor.h"
#include "server/table/handlers.h"
#include "server/table/parts.h"

namespace cartwheel::server {

class Invoker {
 public:
  // Both outlive it. The parts need not exist yet.
  Invoker(const Parts& parts, Executor& executor) : parts_(parts), executor_(executor) {}

  // The command writes its reply to the session's output, or reserves it there.
  void Call(Session& session, const Command& command, Args args, Now now);
  // The same without statistics and monitors, for a command that its gateway has counted.
  void CallUncounted(Session& session, const Command& command, Args args, Now now);

  // Returns what a reply to the command rests on, if it is made now.
  Position PositionOf(const Command& command) const;

 private:
  bool IsDenied(CommandContext& context);
  void Run(CommandContext& context);
  void RunInView(CommandContext& context);

  const Parts& parts_;
  Executor& executor_;
  OperationRequest request_;  // scratch, reused
};

}  // namespace cartwheel::server
