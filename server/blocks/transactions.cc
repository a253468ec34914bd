#include "server/blocks/transactions.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "server/invoke/select.h"
#include "server/peers/cluster_errors.h"
#include "server/script/sha1.h"
#include "server/text/text.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kTooLongTransaction =
    "EXECABORT Transaction discarded because of: in a cluster its commands can have 1 GiB";

bool RunsOnAnyNode(const Command& command) {
  return command.parse != nullptr ? !command.HasTrait(kNeedsReplica)
                                  : command.HasTrait(kRunsOnAnyNode);
}

bool IsFlush(const Command& command) {
  return command.walk == WalkKind::kFlushDb || command.walk == WalkKind::kFlushAll;
}

bool IsOnData(const Command& command) {
  return command.HasFlag(kWrite | kReadOnly) || command.parse != nullptr || IsBlock(command);
}

// A single command is atomic by itself, unless it lists the keys of several teams.
bool NeedsBlock(const ForwardedTransaction& block, size_t on_data,
                const cluster::Routing& routing) {
  if (!block.watched.empty() || on_data > 1) return true;
  if (block.commands.empty() || routing.IsOneTeam()) return false;
  const Command& only = *FindByArgs(block.commands[0]);
  return only.HasTrait(kListsKeys) && !only.HasTrait(kSearches);
}

std::string NotOneBlock(const QueuedCommand& obstacle) {
  const std::string name(obstacle.levels ? "dyn.quorum" : obstacle.command->name);
  return "EXECABORT Transaction discarded because of: in a cluster no command on keys can follow "
         "'" +
         name + "' in a transaction; send that one before MULTI or after EXEC";
}

}  // namespace

void Transactions::Exec(Session& session, Now now) {
  Transaction& transaction = session.transaction;
  const bool has_failed = transaction.has_failed;
  const bool has_changed = clients_.watches().HasChanged(session, now.unix_ms());
  auto queue = std::exchange(transaction.queue, {});
  auto watched = transaction.watched;
  clients_.ResetTransaction(session);
  if (has_failed)
    return session.writer().Error("EXECABORT Transaction discarded because of previous errors.");
  if (has_changed) return session.writer().NullArray();
  session.exec.reply_size = {};
  session.exec.levels = session.command_levels;
  session.exec.is_silent = session.silent();
  // The commands may run at another node, or after CLIENT CACHING has ended.
  for (size_t i = 0; cluster_ != nullptr && session.tracking.is_on && i < queue.size(); ++i) {
    const Command& command = *queue[i].command;
    if (command.HasFlag(kReadOnly) || IsBlock(command))
      clients_.tracking().NoteRead(session, command, queue[i].views());
  }
  cluster_ == nullptr ? BeginOneByOne(session, std::move(queue), now)
                      : ExecInCluster(session, std::move(queue), watched, now);
}

// ---- in a cluster, as one block

void Transactions::ExecInCluster(Session& session, std::vector<QueuedCommand> queue,
                                 std::span<const WatchedKey> watched, Now now) {
  storage::Check(cluster_ != nullptr, "the node has peers");
  Sorted sorted = Sort(session, queue);
  for (const WatchedKey& key : watched)
    sorted.block.watched.push_back({.ref = {key.database, key.key}, .state = key.state});
  if (!NeedsBlock(sorted.block, sorted.on_data, cluster_->routing()))
    return BeginOneByOne(session, std::move(queue), now);
  if (sorted.obstacle != nullptr) return session.writer().Error(NotOneBlock(*sorted.obstacle));
  const Begun begun = BeginBlock(session, queue, sorted, now);
  if (begun == Begun::kUsesNoKey) return BeginOneByOne(session, std::move(queue), now);
  if (begun == Begun::kTooLong) return session.writer().Error(kTooLongTransaction);
  if (sorted.in_block.size() == queue.size()) return;
  RunningExec& exec = session.exec;
  storage::Check(!exec.is_unfinished(), "a client runs one EXEC at a time");
  exec.block = session.replies.last_id();
  exec.in_block = std::move(sorted.in_block);
  exec.queue = std::move(queue);
  exec.begun = 0;
  cluster_->AwaitAll(session);
}

Transactions::Place Transactions::PlaceOf(const Session& session, const QueuedCommand& queued,
                                          Args args, cluster::Database selected) const {
  const Command& command = *queued.command;
  if (queued.levels) return Place::kEndsBlock;
  // A command that the ACL denies only has to get its error. But behind a later SELECT it might be
  // allowed, and would run in the wrong database.
  const User& user = *session.user;
  if (user.Check(command, args, selected) || !user.DeniedOptionOf(command, args, selected).empty())
    return Place::kDenied;
  if (FindsKeys(command, args) || IsFlush(command) || command.HasTrait(kSelects) ||
      RunsOnAnyNode(command))
    return Place::kInBlock;
  if (command.HasTrait(kLoadsScript | kFlushesScripts)) return Place::kAfterBlock;
  const bool keeps_order = command.HasFlag(kWrite | kReadOnly) || command.HasTrait(kNeedsReplica) ||
                           command.HasTrait(kAffectsLater);
  return keeps_order ? Place::kEndsBlock : Place::kAfterBlock;
}

// SCRIPT LOAD runs behind the block, so a later EVALSHA of its script travels with the text.
Transactions::Sorted Transactions::Sort(const Session& session, std::span<QueuedCommand> queue) {
  Sorted sorted;
  sorted.block.commands.reserve(queue.size());
  sorted.in_block.reserve(queue.size());
  cluster::Database selected = session.database;
  const QueuedCommand* end = nullptr;
  const QueuedCommand* script_flush = nullptr;
  std::map<std::string, std::string_view> loaded;  // by SHA-1
  for (size_t i = 0; i < queue.size(); ++i) {
    const Command& command = *queue[i].command;
    std::vector<std::string_view> args = queue[i].views();
    if (end == nullptr && command.program == Program::kSha) end = script_flush;
    const Place place =
        end != nullptr ? Place::kEndsBlock : PlaceOf(session, queue[i], args, selected);
    if (place == Place::kEndsBlock) {
      sorted.on_data += IsOnData(command) ? 1 : 0;
      if (IsOnData(command)) sorted.obstacle = end;
      if (end == nullptr) end = &queue[i];
    }
    if (place == Place::kDenied) queue[i].denied_in = selected;
    if (place == Place::kAfterBlock && command.HasTrait(kFlushesScripts)) script_flush = &queue[i];
    if (place == Place::kAfterBlock && command.HasTrait(kLoadsScript))
      loaded.emplace(Sha1Hex(args.back()), args.back());
    if (place != Place::kInBlock) continue;
    if (command.HasTrait(kSelects)) selected = ParseSelect(args, config_).value_or(selected);
    if (command.program == Program::kSha) {
      const auto text = loaded.find(ToLower(args[1]));
      text == loaded.end() ? scripts_.NameAsText(command, args)
                           : Scripts::SetText(command, text->second, args);
    }
    sorted.block.commands.push_back(std::move(args));
    sorted.in_block.push_back(i);
    ++sorted.on_data;
  }
  return sorted;
}

// Sends the watched keys and the commands as one atomic block, if that is possible.
Transactions::Begun Transactions::BeginBlock(Session& session, std::span<const QueuedCommand> queue,
                                             Sorted& sorted, Now now) {
  ForwardedTransaction& transaction = sorted.block;
  const std::vector<size_t>& in_block = sorted.in_block;
  std::vector<std::string_view> keys;
  keys.reserve(transaction.watched.size() + queue.size());
  bool selects = false;
  bool flushes = false;
  bool uses_other_keys = false;  // than those that its commands name
  for (const ForwardedTransaction::Watched& watched : transaction.watched)
    keys.push_back(watched.ref.key);
  // The first watched key picks the coordinator. Sort, so that transactions which watch the same
  // keys get the same one.
  std::ranges::sort(transaction.watched, {}, [](const auto& each) { return each.ref.key; });
  for (size_t i = 0; i < in_block.size(); ++i) {
    const Command& command = *queue[in_block[i]].command;
    const Args args = transaction.commands[i];
    selects |= command.HasTrait(kSelects);
    flushes |= IsFlush(command);
    uses_other_keys |= IsBlock(command) || FindsKeys(command, args);
    KeyIndexesOf(command, args, key_indexes_);
    for (const size_t index : key_indexes_) keys.push_back(args[index]);
  }
  if (keys.empty() && !uses_other_keys && !flushes) return Begun::kUsesNoKey;
  if (keys.empty()) keys.emplace_back("");  // leads to a coordinator
  std::ranges::sort(keys);
  const auto [end, last] = std::ranges::unique(keys);
  keys.erase(end, last);
  if (!transaction.watched.empty())
    std::iter_swap(keys.begin(), std::ranges::find(keys, transaction.watched[0].ref.key));
  const std::string program = EncodeTransaction(transaction);
  const std::string count = std::to_string(keys.size());
  size_t bytes = program.size() + kTransactionBlock.name.size() + count.size();
  for (const std::string_view key : keys) bytes += key.size();
  if (bytes > kMaxLongReplicatedBytes) return Begun::kTooLong;
  args_ = {kTransactionBlock.name, program, count};
  args_.insert(args_.end(), keys.begin(), keys.end());
  const cluster::Database database = session.database;
  const bool holds_lines = !transaction.watched.empty() && clients_.monitors().wants_lines();
  if (holds_lines) clients_.monitors().HoldTransaction(session);
  for (size_t i = 0; i < in_block.size(); ++i) {
    const QueuedCommand& queued = queue[in_block[i]];
    // MONITOR and SLOWLOG show EVALSHA as the client has sent it.
    transaction.commands[i].assign(queued.args.begin(), queued.args.end());
    telemetry_.CountCall(*queued.command);
    clients_.monitors().Feed(session, *queued.command, transaction.commands[i], now);
    if (queued.command->HasTrait(kSelects))
      session.database = ParseSelect(transaction.commands[i], config_).value_or(session.database);
  }
  const cluster::Database selected = std::exchange(session.database, database);
  cluster_->of_clients().Begin(session, flushes ? kFlushingBlock : kTransactionBlock, args_,
                               FindCommand(kTransactionBlock.name), now);
  PendingCall& call = *session.replies.CallOf(session.replies.last_id());
  if (selected != database) call.selects = selected;
  call.holds_lines = holds_lines;
  for (size_t i = 0; i < in_block.size(); ++i)
    KeepForSlowLog(*queue[in_block[i]].command, transaction.commands[i], call);
  // The next command has to know its database, and monitors have to see it behind these ones.
  if (selects || holds_lines) cluster_->AwaitAll(session);
  return Begun::kAsBlock;
}

// ---- one by one

void Transactions::Resume(Session& session, Now now) {
  RunningExec& exec = session.exec;
  if (std::exchange(exec.block, kNoReply) == kNoReply) return RunRest(session, now);
  session.replies.HoldPushes();  // Dispatcher::EndReply releases them
  BeginOneByOne(session, std::exchange(exec.queue, {}), now);
}

// Only in a cluster can an element of the reply come later.
void Transactions::BeginOneByOne(Session& session, std::vector<QueuedCommand> queue, Now now) {
  cluster_ == nullptr
      ? session.writer().Array(queue.size())
      : session.replies.OpenArray(queue.size(), session.protocol, session.exec.is_silent);
  session.exec.queue = std::move(queue);
  session.exec.begun = 0;
  RunRest(session, now);
}

// Runs the remaining queued commands until one must wait for earlier ones. Resume continues there.
void Transactions::RunRest(Session& session, Now now) {
  RunningExec& exec = session.exec;
  ReplyQueue& replies = session.replies;
  const auto levels = session.command_levels;
  exec.is_running = true;
  while (exec.has_rest()) {
    QueuedCommand& queued = exec.queue[exec.begun];
    if (!queued.reply.empty()) {
      replies.Fill(replies.ReserveElement(), std::move(queued.reply), {});
      ++exec.begun;
      continue;
    }
    args_.assign(queued.args.begin(), queued.args.end());
    if (MustWait(session, *queued.command, args_)) break;
    ++exec.begun;
    session.command_levels = queued.levels ? queued.levels : exec.levels;
    const size_t begin = replies.Begin();
    const ReplyId last_reply = replies.last_id();
    const cluster::Database database = session.database;
    session.database = queued.denied_in.value_or(database);
    invoker_.Call(session, *queued.command, args_, now);
    if (queued.denied_in) session.database = database;
    if (cluster_ != nullptr && (replies.last_id() == last_reply || replies.ends_with_barrier()))
      replies.Fill(replies.ReserveElement(), replies.Take(begin),
                   invoker_.PositionOf(*queued.command));
  }
  session.command_levels = levels;
  exec.is_running = false;
  if (!exec.has_rest()) exec.queue = std::vector<QueuedCommand>();
}

// A command about the node, such as INFO, shows what the earlier ones have done.
bool Transactions::MustWait(Session& session, const Command& command, Args args) {
  if (cluster_ == nullptr) return false;
  const bool has_calls = !session.order.is_idle() || session.order.has_waiting;
  if (!session.held_back() && !IsOnData(command) && has_calls) cluster_->AwaitAll(session);
  return session.held_back() || cluster_->HoldIfNeeded(session, command, args);
}

}  // namespace cartwheel::server
