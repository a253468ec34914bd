// A client's transaction: from WATCH and MULTI until EXEC, and while EXEC runs.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/levels.h"
#include "cluster/record/value.h"
#include "server/client/reply_queue.h"
#include "server/table/command.h"

namespace cartwheel::server {

struct QueuedCommand {
  const Command* command;
  std::vector<std::string> args;
  std::optional<cluster::Levels> levels;  // quorums that DYN.QUORUM set for this command alone
  // Set if its user may not run it, and it runs behind a block that may select another database.
  std::optional<cluster::Database> denied_in{};
  std::string reply{};  // set if the command has run in a block

  std::vector<std::string_view> views() const { return {args.begin(), args.end()}; }
};

// A key that EXEC depends on, as it was when it was watched.
struct WatchedKey {
  cluster::Database database = 0;
  std::string key;
  bool was_absent = false;                           // set only on a node without peers
  cluster::ExpireAt expire_at = cluster::kNoExpiry;  // set only on a node without peers
  std::string state{};  // set only in a cluster: the key's hash (cluster::StateOf)
};

struct Transaction {
  bool is_open = false;     // between MULTI and EXEC
  bool has_failed = false;  // a command could not be queued, so EXEC answers EXECABORT
  std::optional<cluster::Database> selects;  // by the last queued SELECT
  std::vector<QueuedCommand> queue;
  size_t queued_bytes = 0;  // the total size of the queued arguments
  std::vector<WatchedKey> watched;
  bool watched_key_changed = false;

  // Whether a queued command has one of the CommandFlags.
  bool HasQueued(uint32_t flags) const {
    return std::ranges::any_of(
        queue, [flags](const QueuedCommand& queued) { return queued.command->HasFlag(flags); });
  }
};

// Limits the size of the reply to EXEC. A transaction can name a large value any number of times,
// and its client reads nothing before the end.
//
// Past the limit, read-only commands get an error and do not run. Other commands still run, since
// half a transaction would be worse. If one of them has a long reply, the connection is closed: an
// error would say that it has not run.
class ExecReplySize {
 public:
  static constexpr size_t kMostBytes = 512UL << 20;  // the same limit as for a script's reply
  static constexpr std::string_view kNotRun =
      "ERR the reply of the transaction is longer than the limit of 512 MiB; nothing was done";
  static constexpr std::string_view kWhyClosed =
      "the reply of its transaction, which runs to its end, is longer than 512 MiB";

  bool is_full() const { return bytes_ > kMostBytes; }
  // Adds one command's reply to the size. Returns false if it cannot be sent.
  bool Admit(size_t bytes) {
    constexpr size_t kShortBytes = 1024;
    if (is_full() && bytes > kShortBytes) return false;
    bytes_ += bytes;
    return true;
  }

 private:
  size_t bytes_ = 0;
};

struct RunningExec {
  bool is_running = false;  // a queued command is running now, and must not block
  ExecReplySize reply_size;

  // In a cluster the commands about the node run after those of the block, and may have to wait.
  std::vector<QueuedCommand> queue;
  size_t begun = 0;                       // of these commands
  ReplyId block = kNoReply;               // the block that they wait for
  std::vector<size_t> in_block;           // its commands, as indexes into `queue`
  bool is_silent = false;                 // CLIENT REPLY OFF or SKIP was in force when EXEC began
  std::optional<cluster::Levels> levels;  // EXEC's own quorums, the default for its commands

  bool is_unfinished() const { return begun < queue.size(); }
  bool has_rest() const { return is_unfinished() && block == kNoReply; }  // and its reply has begun
};

}  // namespace cartwheel::server
