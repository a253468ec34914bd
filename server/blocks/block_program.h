// What an atomic block does, wherever its keys are: the keys that it watches, its commands, and how
// their replies become its own. A transaction and a batch have many commands. A script, a SWAPDB, a
// flush and a command on several keys are programs of one command.
//
// A host runs the commands: BlockRunner in this replica, SpanningBlock at the teams of their keys.
// The host asks for the next ones, so that it may wait for their replies in its own way.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "resp/reply_writer.h"
#include "server/client/reply.h"
#include "server/execute/block.h"

namespace cartwheel::server {

class BlockProgram {
 public:
  struct Line {
    const Command* command = nullptr;
    Args args;

    bool is_on_keys() const { return command->parse != nullptr; }
  };

  // Returns nullopt if a transaction is ill-formed, or has a command that this node lacks. The
  // bytes of `args` must outlive the program, and so must `args` unless it is a transaction.
  static std::optional<BlockProgram> Of(const Command& command, Args args);
  BlockProgram(BlockProgram&&) = default;  // a copy would point into the original

  std::span<const ForwardedTransaction::Watched> watched() const { return transaction_.watched; }
  std::span<const Line> lines() const { return lines_; }

  // Begins a run, and its `reply`. No command runs if a watched key has changed.
  void Begin(bool is_unchanged, resp::Protocol protocol, Reply& reply);
  // Returns the commands on keys that come next, or one other command, or none at the end.
  std::span<const Line> Next();
  // Adds the reply to a command to that of the block.
  void Add(Reply of_line, Reply& reply) const;
  // Returns the error with which the block has to end without a change, or "".
  std::string_view WhyNotGoOn(const Reply& reply) const;

 private:
  BlockProgram() = default;

  bool is_transaction_ = false;
  ForwardedTransaction transaction_;
  std::vector<Line> lines_;
  size_t next_ = 0;
};

}  // namespace cartwheel::server
