#include "server/blocks/transactions.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "cluster/base/slot.h"
#include "server/invoke/select.h"
#include "server/peers/cluster_errors.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

bool RunsOnAnyNode(const Command& command) {
  return command.parse != nullptr ? !command.HasTrait(kNeedsReplica)
                                  : command.HasTrait(kRunsOnAnyNode);
}

// A single command is atomic by itself, unless it is a plain read of several teams.
bool IsAtomicWithoutBlock(const ForwardedTransaction& transaction,
                          const cluster::Routing& routing) {
  if (transaction.commands.size() != 1) return transaction.commands.empty();
  if (routing.IsOneTeam()) return true;
  const Args args = transaction.commands[0];
  const Command& command = *FindByArgs(args);
  if (!command.HasFlag(kReadOnly) || IsBlock(command)) return true;
  std::vector<size_t> indexes;
  KeyIndexesOf(command, args, indexes);
  return !FindsKeys(command, args) && std::ranges::all_of(indexes, [&](size_t index) {
    return routing.AreOfOneTeam(args[indexes[0]], args[index]);
  });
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
  if (cluster_ == nullptr || !AskCoordinators(session, queue, std::move(watched), now))
    BeginOneByOne(session, std::move(queue), now);
}

// ---- in a cluster, as one block

// Sends the transaction as one block, or has its watched keys checked. Returns false, and leaves
// `queue` alone, if the commands can run one by one at once.
bool Transactions::AskCoordinators(Session& session, std::vector<QueuedCommand>& queue,
                                   std::vector<WatchedKey> watched, Now now) {
  const ReplyId first_reply = session.replies.last_id() + 1;
  const bool is_one_block =
      BeginBlock(session, queue, watched, FindCommand(kTransactionBlock.name), now);
  if (!is_one_block && (watched.empty() || IsPlanted(Mutation::kIgnoresWatch))) return false;
  if (watched.empty() && in_block_.size() == queue.size()) return true;
  session.exec.pending =
      std::make_unique<PendingExec>(PendingExec{.stage = PendingExec::Stage::kAsOneBlock,
                                                .first_reply = first_reply,
                                                .queue = std::move(queue),
                                                .watched = std::move(watched),
                                                .in_block = in_block_});
  is_one_block ? cluster_->AwaitAll(session) : CompareWatched(session, now);
  return true;
}

Transactions::Place Transactions::PlaceOf(const Session& session, const QueuedCommand& queued,
                                          Args args, cluster::Database selected) const {
  const Command& command = *queued.command;
  if (queued.levels) return Place::kEndsBlock;
  // A command that the ACL denies only has to get its error. But behind a later SELECT it might be
  // allowed, and would run in the wrong database.
  const User& user = *session.user;
  if (user.Check(command, args, selected) || !user.DeniedOptionOf(command, args, selected).empty())
    return user.LimitsDatabases() ? Place::kEndsBlock : Place::kAfterBlock;
  if (FindsKeys(command, args) || command.HasTrait(kSelects) || RunsOnAnyNode(command))
    return Place::kInBlock;
  const bool keeps_order = command.HasFlag(kWrite | kReadOnly) || command.HasTrait(kNeedsReplica) ||
                           command.HasTrait(kAffectsLater);
  return keeps_order ? Place::kEndsBlock : Place::kAfterBlock;
}

void Transactions::FillBlock(const Session& session, std::span<const QueuedCommand> queue,
                             ForwardedTransaction& transaction) {
  in_block_.clear();
  transaction.commands.reserve(queue.size());
  cluster::Database selected = session.database;
  for (size_t i = 0; i < queue.size(); ++i) {
    std::vector<std::string_view> args = queue[i].views();
    const Place place = PlaceOf(session, queue[i], args, selected);
    if (place == Place::kEndsBlock) return;
    if (place == Place::kAfterBlock) continue;
    if (queue[i].command->HasTrait(kSelects))
      selected = ParseSelect(args, config_).value_or(selected);
    scripts_.NameAsText(*queue[i].command, args);
    transaction.commands.push_back(std::move(args));
    in_block_.push_back(i);
  }
}

// Sends the watched keys and the commands that can travel as one atomic block. Returns false, and
// sends nothing, if they need no block, or if their keys do not allow one.
bool Transactions::BeginBlock(Session& session, std::span<const QueuedCommand> queue,
                              std::span<const WatchedKey> watched, const Command* counted_as,
                              Now now) {
  const cluster::Routing& routing = cluster_->routing();
  ForwardedTransaction transaction;
  std::vector<std::string_view> keys;
  FillBlock(session, queue, transaction);
  if (watched.empty() && IsAtomicWithoutBlock(transaction, routing)) return false;
  keys.reserve(watched.size() + queue.size());
  size_t bytes = 0;
  bool uses_other_databases = false;
  bool uses_other_keys = false;  // than those that its commands name
  bool has_script = false;
  for (const WatchedKey& key : watched) {
    transaction.watched.push_back({.ref = {key.database, key.key}, .state = key.state});
    uses_other_databases |= key.database != session.database;
    keys.push_back(key.key);
  }
  // The first watched key picks the coordinator. Sort, so that transactions which watch the same
  // keys get the same one.
  std::ranges::sort(transaction.watched, {}, [](const auto& each) { return each.ref.key; });
  for (size_t i = 0; i < in_block_.size(); ++i) {
    const Command& command = *queue[in_block_[i]].command;
    const Args args = transaction.commands[i];
    uses_other_databases |= command.HasTrait(kSelects);
    has_script |= IsBlock(command);
    uses_other_keys |= has_script || FindsKeys(command, args);
    for (const std::string_view arg : args) bytes += arg.size();
    KeyIndexesOf(command, args, key_indexes_);
    for (const size_t index : key_indexes_) keys.push_back(args[index]);
  }
  // Listings alone need no majority, so during a failure they run one by one.
  if (keys.empty() && uses_other_keys && (has_script || routing.IsAllWellAtHome()))
    keys.emplace_back("");  // leads to a coordinator
  if (keys.empty() || bytes > kMaxReplicatedBytes / 2) return false;
  // With watched keys even more keys go as one block, so that no command comes between their check
  // and the writes.
  if (keys.size() > kMostKeysOfBlock && !AreOfOneSlot(keys) &&
      (watched.empty() || uses_other_databases))
    return false;
  std::ranges::sort(keys);
  const auto [end, last] = std::ranges::unique(keys);
  keys.erase(end, last);
  if (!watched.empty())
    std::iter_swap(keys.begin(), std::ranges::find(keys, transaction.watched[0].ref.key));
  const std::string program = EncodeTransaction(transaction);
  const std::string count = std::to_string(keys.size());
  args_ = {kTransactionBlock.name, program, count};
  args_.insert(args_.end(), keys.begin(), keys.end());
  const cluster::Database database = session.database;
  for (size_t i = 0; i < in_block_.size(); ++i) {
    const QueuedCommand& queued = queue[in_block_[i]];
    // MONITOR and SLOWLOG show EVALSHA as the client has sent it.
    transaction.commands[i].assign(queued.args.begin(), queued.args.end());
    telemetry_.CountCall(*queued.command);
    clients_.monitors().Feed(session, *queued.command, transaction.commands[i], now);
    if (queued.command->HasTrait(kSelects))
      session.database = ParseSelect(transaction.commands[i], config_).value_or(session.database);
  }
  const cluster::Database selected = std::exchange(session.database, database);
  cluster_->RunBlock(session, kTransactionBlock, args_, counted_as, now);
  PendingCall& call = *session.replies.CallOf(session.replies.last_id());
  if (selected != database) call.selects = selected;
  for (size_t i = 0; i < in_block_.size(); ++i)
    KeepForSlowLog(*queue[in_block_[i]].command, transaction.commands[i], call);
  // So that no later command overtakes it.
  if (uses_other_keys || uses_other_databases) cluster_->AwaitAll(session);
  return true;
}

// ---- command by command

void Transactions::Resume(Session& session, Now now) {
  RunningExec& exec = session.exec;
  if (exec.pending == nullptr) return RunRest(session, now);
  if (exec.pending->stage == PendingExec::Stage::kUnchecked && !exec.pending->watched.empty())
    return CompareWatched(session, now);
  const std::unique_ptr<PendingExec> compared = std::move(exec.pending);
  session.replies.HoldPushes();  // Dispatcher::EndReply releases them
  if (compared->refusal.empty()) return BeginOneByOne(session, std::move(compared->queue), now);
  if (!exec.is_silent) session.replies.Append(compared->refusal);
}

// Checks the watched keys by beginning one empty atomic block for each database and slot, and has
// the session wait for all of them.
void Transactions::CompareWatched(Session& session, Now now) {
  session.exec.pending->stage = PendingExec::Stage::kChecking;
  std::map<std::pair<cluster::Database, cluster::Slot>, std::vector<WatchedKey>> by_slot;
  for (const WatchedKey& key : session.exec.pending->watched)
    by_slot[{key.database, cluster::SlotOf(key.key)}].push_back(key);
  const cluster::Database database = session.database;
  const auto levels = std::exchange(session.command_levels, session.exec.levels);
  for (const auto& [place, keys] : by_slot) {
    session.database = place.first;
    BeginBlock(session, {}, keys, /*counted_as=*/nullptr, now);
  }
  session.database = database;
  session.command_levels = levels;
  cluster_->AwaitAll(session);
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
    invoker_.Call(session, *queued.command, args_, now);
    if (cluster_ != nullptr && replies.last_id() == last_reply)
      replies.Fill(replies.ReserveElement(), replies.Take(begin),
                   invoker_.PositionOf(*queued.command));
  }
  session.command_levels = levels;
  exec.is_running = false;
  if (!exec.has_rest()) exec.queue = std::vector<QueuedCommand>();
}

bool Transactions::MustWait(Session& session, const Command& command, Args args) {
  return cluster_ != nullptr &&
         (session.held_back() || cluster_->HoldIfNeeded(session, command, args));
}

}  // namespace cartwheel::server
