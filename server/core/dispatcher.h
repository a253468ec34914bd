// Turns a client's bytes into commands. Each request passes Redis's checks in Redis's order. Then
// it is refused, queued for EXEC, held back, or run.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "server/client/session.h"
#include "server/core/turn_parts.h"
#include "server/invoke/invoker.h"
#include "server/table/parts.h"
#include "server/table/quorum_request.h"

namespace cartwheel::server {

class Dispatcher {
 public:
  // All arguments must outlive this object.
  Dispatcher(const Parts& parts, Invoker& invoker, const TurnParts& turn)
      : parts_(parts), invoker_(invoker), turn_(turn) {}

  void Receive(Session& session, std::string_view bytes, Now now);
  // Call when the client has sent its last byte. Runs the remaining requests up to the first one
  // that would block, and then closes the session.
  void EndOfInput(Session& session, Now now);
  // Closes a session whose input has grown beyond client-query-buffer-limit.
  void LimitInput(Session& session);
  // If a wake-up is due, resumes the sessions whose waits are over.
  void Wake(Now now);

 private:
  // Whether a request was consumed, or stays in the input to be tried again after a wait.
  enum class Fate : uint8_t { kConsumed, kStays };

  void ResumeInput(Session& session, Now now);
  void EndIfBlocked(Session& session, Now now);
  size_t RunRequests(Session& session, std::string_view input, Now now);
  size_t PrefetchKeys(const Session& session, std::string_view input);
  Fate Dispatch(Session& session, Args args, Now now);
  Fate Route(Session& session, Args args, Now now);
  Fate RouteNamed(Session& session, Args args, Now now);  // as the command table names it
  Fate RouteWithLevels(Session& session, const QuorumRequest& request, Now now);
  std::string WhyNot(Session& session, const Command& command, Args args, Now now);
  void Enqueue(Session& session, const Command& command, Args args);
  void Reject(Session& session, const Command* command, std::string_view error);
  void RunCommand(Session& session, const Command& command, Args args, Now now);
  void EndReply(Session& session);

  const Parts& parts_;
  Invoker& invoker_;
  const TurnParts& turn_;
  std::vector<std::string_view> arguments_ahead_;  // scratch, reused
  std::vector<cluster::KeyRef> keys_ahead_;        // scratch, reused
};

}  // namespace cartwheel::server
