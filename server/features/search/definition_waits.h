// Delays the OK for a change of an index until each linked node knows of it. So the client's next
// command may go to any node.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "server/features/search/later_replies.h"
#include "server/features/search/shared_indexes.h"
#include "server/peers/question.h"
#include "server/table/handlers.h"

namespace cartwheel::server {

class DefinitionWaits {
 public:
  // All references must outlive this object.
  DefinitionWaits(const Member& member, SharedIndexes& definitions, LaterReplies& replies)
      : member_(member), definitions_(definitions), replies_(replies) {}

  // Call one of these after the change.
  void ReplyOk(CommandContext& context);
  void ReplyOk(ReplyPlace place) { untold_.push_back(place); }

  void Committed(const storage::Error* failure, Now now);
  void On(cluster::NodeId from, const DefinitionKnown& known, Now now);
  // Ends the wait for the nodes that are silent or not linked.
  void Inspect(Now now);

 private:
  struct Round {
    Question<> question;
    std::vector<ReplyPlace> places;
  };

  void EndRounds(Now now);

  const Member& member_;
  SharedIndexes& definitions_;
  LaterReplies& replies_;
  std::vector<ReplyPlace> untold_;
  std::map<uint64_t, Round> rounds_;
  uint64_t last_id_ = 0;
};

}  // namespace cartwheel::server
