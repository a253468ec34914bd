// Turns a client's bytes into commands. Each request passes Redis's checks in Redis's order. Then
// it is refused, queued for EXEC, held back, or run.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "server/client/session.h"
#include "server/core/invoker.h"
#include "server/table/parts.h"
#include "server/table/quorum_request.h"

namespace cartwheel::server {

class Dispatcher {
 public:
  // Both outlive it.
  Dispatcher(const Parts& parts, Invoker& invoker) : parts_(parts), invoker_(invoker) {}

  void Receive(Session& session, std::string_view bytes, Now now);
  // The session's requests run up to one that would block. Then it closes.
  void EndOfInput(Session& session, Now now);
  // Closes a session whose input has grown beyond client-query-buffer-limit.
  void LimitInput(Session& session);
  // If a wake-up is due, the sessions whose waits are over go on.
  void Wake(Now now);

 private:
  // Whether the request is done with, or stays in the input while its session is held.
  enum class Fate : uint8_t { kConsumed, kStays };

  void ResumeInput(Session& session, Now now);
  void EndIfBlocked(Session& session, Now now);
  size_t RunRequests(Session& session, std::string_view input, Now now);
  size_t PrefetchKeys(const Session& session, std::string_view input);
  Fate Dispatch(Session& session, Args args, Now now);
  Fate Route(Session& session, Args args, Now now);
  Fate RouteWithLevels(Session& session, const QuorumRequest& request, Now now);
  std::string WhyNot(Session& session, const Command& command, Args args, Now now);
  void Enqueue(Session& session, const Command& command, Args args);
  void Reject(Session& session, const Command* command, std::string_view error);
  void RunCommand(Session& session, const Command& command, Args args, Now now);
  void EndReply(Session& session);

  const Parts& parts_;
  Invoker& invoker_;
  std::vector<std::string_view> arguments_ahead_;  // scratch, reused
  std::vector<cluster::KeyRef> keys_ahead_;        // scratch, reused
};

}  // namespace cartwheel::server
