// How a part of the server takes part in a turn. A part overrides the steps that it needs, and the
// Server calls it through its TurnParts (core/turn_parts.h), without knowing it by name.
//
// The steps of the turn's end are declared in the order in which they are called.
#pragma once

#include <cstdint>

#include "cluster/base/node_id.h"
#include "server/text/now.h"
#include "storage/engine.h"

namespace cartwheel::server {

struct Command;
class Session;

class TurnPart {
 public:
  virtual ~TurnPart() = default;

  // ---- inputs. The Member and the Calls have got each of them before.

  virtual void PeerUp(cluster::NodeId /*peer*/, Now /*now*/) {}
  virtual void PeerDown(cluster::NodeId /*peer*/, Now /*now*/) {}
  // Is asked before a client's command runs. If it has to wait, the part holds the session and
  // returns true. It is asked again when the session goes on.
  virtual bool HoldIfNeeded(Session& /*session*/, const Command& /*command*/, Now /*now*/) {
    return false;
  }

  // ---- time

  // Does the work that is due. It is called at NextDeadline at the latest, and mostly earlier.
  virtual void Tick(Now /*now*/) {}
  virtual int64_t NextDeadline() const { return INT64_MAX; }
  // Is called ten times a second.
  virtual void Inspect(Now /*now*/) {}

  // ---- the end of a turn. `failure` is nullptr if the commit has succeeded.

  // What the part writes now is in this turn's commit.
  virtual void BeforeCommit(Now /*now*/) {}
  // The store is still as the commit has left it.
  virtual void AfterCommit(const storage::Error* /*failure*/, Now /*now*/) {}
  // The turn's copies are sent. So a message that the part sends now comes after their writes.
  virtual void AfterCopies(const storage::Error* /*failure*/, Now /*now*/) {}
  // The turn's replies are final. `has_own_replies`: a session of the server itself has got some.
  virtual void EndTurn(bool /*has_own_replies*/, Now /*now*/) {}
};

}  // namespace cartwheel::server
