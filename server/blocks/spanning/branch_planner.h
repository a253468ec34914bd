// Turns the commands on keys of a spanning block into actions for its branches.
//
// A command whose keys have one team runs there, so only its arguments and its reply travel. One
// with keys of several teams is taken apart where it can be, as MSET, LMOVE and the pops are. Any
// other, such as RENAME or SUNIONSTORE, runs at the gateway on copies of its whole values.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "server/blocks/spanning/block_attempt.h"
#include "server/execute/executor.h"

namespace cartwheel::server {

// A command that has a parser, with the right number of arguments. Its keys have either name.
struct KeyCommand {
  const Command* command = nullptr;
  Args args;
  cluster::Database database = 0;
  resp::Protocol protocol = resp::Protocol::kResp2;
};

class BranchPlanner {
 public:
  // All references must outlive this object.
  BranchPlanner(BlockAttempt& attempt, cluster::Replica& replica, Executor& executor,
                cluster::Time now)
      : attempt_(attempt), replica_(replica), executor_(executor), now_(now) {}

  // Returns the reply to each command. Neighbours that each have one team share a round trip.
  Task<std::vector<Reply>> Run(std::span<const KeyCommand> commands);
  Task<Reply> Run(const KeyCommand& command);
  // The keyspace notifications of the commands that have run on copies.
  Notices TakeNotices() { return std::move(notices_); }

 private:
  Task<std::vector<Reply>> RunStored(std::span<const KeyCommand> commands);
  std::optional<Action> AsOneAction(const KeyCommand& command);
  Task<Reply> RunAcross(const KeyCommand& command);
  Task<Reply> Choose(const KeyCommand& command, OperationRequest& request);
  Task<Reply> RunByKey(const KeyCommand& command, std::span<const cluster::KeyRef> keys);
  Task<Reply> PopFirst(const KeyCommand& command, std::span<const cluster::KeyRef> keys);
  Task<Reply> ReadStreams(const KeyCommand& command, std::span<const cluster::KeyRef> keys,
                          const XReadOp& op);
  Task<Reply> ReadLastIds(const KeyCommand& command, std::span<const cluster::KeyRef> keys);
  Task<Reply> MoveListItem(const KeyCommand& command, std::span<const cluster::KeyRef> keys,
                           const LMoveOp& op);
  Task<Reply> MoveMember(const KeyCommand& command, std::span<const cluster::KeyRef> keys);
  Task<Reply> SetInDocuments(const KeyCommand& command, std::span<const cluster::KeyRef> keys);
  Task<Reply> RunOnCopies(const KeyCommand& command, OperationRequest& request);
  Task<bool> Copy(std::span<const cluster::KeyRef> keys, KeyView& copies);

  BlockAttempt& attempt_;
  cluster::Replica& replica_;
  Executor& executor_;
  cluster::Time now_;
  Notices notices_;
};

}  // namespace cartwheel::server
