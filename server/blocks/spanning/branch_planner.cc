#include "server/blocks/spanning/branch_planner.h"

#include <algorithm>
#include <forward_list>
#include <iterator>
#include <map>
#include <utility>
#include <variant>

#include "cluster/wire/change_codec.h"
#include "resp/reply_values.h"
#include "server/calls/gather.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {
namespace {

// Returns a part of `command` that works on the key `ref`.
Action PartOn(const cluster::KeyRef& ref, const KeyCommand& command,
              std::vector<std::string_view> words) {
  return {.database = ref.database,
          .protocol = command.protocol,
          .words = std::move(words),
          .keys = {ref}};
}

const Reply* FirstError(std::span<const Reply> replies) {
  const auto found = std::ranges::find_if(replies, &ReplySummary::is_error, &Reply::summary);
  return found == replies.end() ? nullptr : &*found;
}

}  // namespace

Task<std::vector<Reply>> BranchPlanner::Run(std::span<const KeyCommand> commands) {
  std::vector<KeyCommand> renamed(commands.begin(), commands.end());
  std::forward_list<StoredArgs> names;
  for (KeyCommand& each : renamed) {
    const std::optional<Args> stored =
        names.emplace_front(executor_.tagging()).OfKept(*each.command, each.args, each.database);
    stored ? void(each.args = *stored) : attempt_.Fail(ErrorReply(kKeysPaused));
  }
  co_return co_await RunStored(renamed);
}

Task<std::vector<Reply>> BranchPlanner::RunStored(std::span<const KeyCommand> commands) {
  std::vector<Reply> replies;
  while (replies.size() < commands.size()) {
    std::vector<Action> actions;
    for (const KeyCommand& command : commands.subspan(replies.size())) {
      std::optional<Action> action = AsOneAction(command);
      if (!action) break;
      actions.push_back(*std::move(action));
    }
    if (actions.empty()) {
      Reply reply = co_await RunAcross(commands[replies.size()]);
      replies.push_back(std::move(reply));
    } else {
      std::vector<Reply> more = co_await attempt_.Run(actions);
      std::ranges::move(more, std::back_inserter(replies));
    }
  }
  co_return replies;
}

Task<Reply> BranchPlanner::Run(const KeyCommand& command) {
  std::vector<Reply> replies = co_await Run(std::span(&command, 1));
  co_return std::move(replies[0]);
}

// Returns nullopt if the command's keys are not all of one team, or if its arguments are wrong.
std::optional<Action> BranchPlanner::AsOneAction(const KeyCommand& command) {
  OperationRequest request;
  if (UsesUnnamedKeys(*command.command, command.args) ||
      !executor_.Parse(*command.command, command.args, command.database, request) ||
      request.keys.empty())
    return std::nullopt;
  const cluster::Partition first = cluster::PartitionOfKey(request.keys[0].key);
  for (const cluster::KeyRef& ref : std::span(request.keys).subspan(1)) {
    if (!attempt_.routing().HaveOneTeam(first, cluster::PartitionOfKey(ref.key)))
      return std::nullopt;
  }
  return Action{.database = command.database,
                .protocol = command.protocol,
                .words = {command.args.begin(), command.args.end()},
                .keys = std::move(request.keys)};
}

Task<Reply> BranchPlanner::RunAcross(const KeyCommand& command) {
  OperationRequest request;
  const auto parsed = executor_.Parse(*command.command, command.args, command.database, request,
                                      attempt_.no_touch());
  if (!parsed) co_return ErrorReply(parsed.error());
  co_return co_await Choose(command, request);
}

Task<Reply> BranchPlanner::Choose(const KeyCommand& command, OperationRequest& request) {
  const Operation& op = request.operation;
  if (command.command->gather != Gather::kNever) return RunByKey(command, request.keys);
  if (std::holds_alternative<LastIdsOp>(op)) return ReadLastIds(command, request.keys);
  if (const auto* const read = std::get_if<XReadOp>(&op))
    return ReadStreams(command, request.keys, *read);
  if (const auto* const move = std::get_if<LMoveOp>(&op))
    return MoveListItem(command, request.keys, *move);
  if (std::holds_alternative<SMoveOp>(op)) return MoveMember(command, request.keys);
  if (std::holds_alternative<JsonOp>(op)) return SetInDocuments(command, request.keys);
  if (std::holds_alternative<PopOp>(op) || std::holds_alternative<ZMPopOp>(op) ||
      std::holds_alternative<BZPopOp>(op))
    return PopFirst(command, request.keys);
  return RunOnCopies(command, request);
}

// ---- commands that are taken apart

// A part fails only on a damaged key. The other parts have run by then, so the block has to fail.
Task<Reply> BranchPlanner::RunByKey(const KeyCommand& command,
                                    std::span<const cluster::KeyRef> keys) {
  std::vector<Action> actions;
  for (auto& words : SplitByKey(*command.command, command.args))
    actions.push_back(PartOn(keys[actions.size()], command, std::move(words)));
  const std::vector<Reply> replies = co_await attempt_.Run(actions);
  if (const Reply* const error = FirstError(replies)) attempt_.Fail(*error);
  co_return GatherReplies(*command.command, replies, command.protocol);
}

Task<Reply> BranchPlanner::PopFirst(const KeyCommand& command,
                                    std::span<const cluster::KeyRef> keys) {
  for (size_t i = 0;; ++i) {
    const Action pop = PartOn(keys[i], command, WithOnlyKey(*command.command, command.args, i));
    Reply reply = co_await attempt_.Run(pop);
    if (reply.summary.status != Status::kEmpty || i + 1 == keys.size()) co_return reply;
  }
}

// XREADGROUP must deliver from no stream if it fails on one. So it first finds such a stream.
Task<Reply> BranchPlanner::ReadStreams(const KeyCommand& command,
                                       std::span<const cluster::KeyRef> keys, const XReadOp& op) {
  std::vector<Action> reads;
  std::vector<Action> checks;
  for (size_t i = 0; i < keys.size(); ++i) {
    reads.push_back(PartOn(keys[i], command, WithOnlyKey(*command.command, command.args, i)));
    if (op.group)
      checks.push_back(
          PartOn(keys[i], command, {"xpending", keys[i].key, *op.group, "-", "+", "1"}));
  }
  const std::vector<Reply> checked = co_await attempt_.Run(checks);
  for (size_t i = 0; i < checked.size(); ++i) {
    if (checked[i].summary.is_error() || !WhyNotReadFrom(op, op.ids[i]).empty())
      co_return co_await attempt_.Run(reads[i]);
  }
  std::vector<Reply> replies = co_await attempt_.Run(reads);
  if (const Reply* const error = FirstError(replies)) co_return *error;
  std::erase_if(replies, [](const Reply& reply) { return reply.summary.status == Status::kEmpty; });
  if (replies.empty()) co_return NullArrayReply(command.protocol);
  Reply all;
  resp::ReplyWriter writer(all.bytes, command.protocol);
  command.protocol == resp::Protocol::kResp3 ? writer.Map(replies.size())
                                             : writer.Array(replies.size());
  for (const Reply& reply : replies)
    writer.Raw(std::string_view(reply.bytes).substr(reply.bytes.find('\n') + 1));
  co_return all;
}

Task<Reply> BranchPlanner::ReadLastIds(const KeyCommand& command,
                                       std::span<const cluster::KeyRef> keys) {
  std::vector<Action> reads;
  reads.reserve(keys.size());
  for (const cluster::KeyRef& ref : keys)
    reads.push_back(PartOn(ref, command, {command.args[0], ref.key}));
  const std::vector<Reply> replies = co_await attempt_.Run(reads);
  if (const Reply* const error = FirstError(replies)) co_return *error;
  std::string ids;
  for (const Reply& reply : replies) ids += resp::ReplyValues(reply.bytes).TakeText();
  Reply all;
  resp::ReplyWriter(all.bytes, command.protocol).Bulk(ids);
  co_return all;
}

Task<Reply> BranchPlanner::MoveListItem(const KeyCommand& command,
                                        std::span<const cluster::KeyRef> keys, const LMoveOp& op) {
  const bool from_left = op.from == ListEnd::kLeft;
  std::vector<Action> actions(2);
  actions[0] = PartOn(keys[0], command, {"lindex", keys[0].key, from_left ? "0" : "-1"});
  actions[1] = PartOn(keys[1], command, {"llen", keys[1].key});
  const std::vector<Reply> found = co_await attempt_.Run(actions);
  if (found[0].summary.status != Status::kDone) co_return found[0];
  if (found[1].summary.is_error()) co_return found[1];
  actions[0] = PartOn(keys[0], command, {from_left ? "lpop" : "rpop", keys[0].key});
  actions[1] = PartOn(keys[1], command,
                      {op.to == ListEnd::kLeft ? "lpush" : "rpush", keys[1].key,
                       resp::ReplyValues(found[0].bytes).TakeText()});
  const std::vector<Reply> moved = co_await attempt_.Run(actions);
  if (const Reply* const error = FirstError(moved)) attempt_.Fail(*error);
  co_return found[0];
}

// As in Redis, the type of the destination does not matter if there is no source.
Task<Reply> BranchPlanner::MoveMember(const KeyCommand& command,
                                      std::span<const cluster::KeyRef> keys) {
  const std::string_view member = command.args[3];
  std::vector<Action> actions(3);
  actions[0] = PartOn(keys[0], command, {"scard", keys[0].key});
  actions[1] = PartOn(keys[1], command, {"scard", keys[1].key});
  actions[2] = PartOn(keys[0], command, {"sismember", keys[0].key, member});
  const std::vector<Reply> found = co_await attempt_.Run(actions);
  if (found[0].summary.integer == 0) co_return found[0];
  if (found[1].summary.is_error()) co_return found[1];
  if (found[2].summary.integer == 0) co_return found[2];
  actions.resize(2);
  actions[0] = PartOn(keys[0], command, {"srem", keys[0].key, member});
  actions[1] = PartOn(keys[1], command, {"sadd", keys[1].key, member});
  const std::vector<Reply> moved = co_await attempt_.Run(actions);
  if (const Reply* const error = FirstError(moved)) attempt_.Fail(*error);
  co_return found[2];
}

// JSON.MSET must change no key if a part fails. So it first checks each part.
Task<Reply> BranchPlanner::SetInDocuments(const KeyCommand& command,
                                          std::span<const cluster::KeyRef> keys) {
  std::vector<Action> checks;
  std::vector<Action> sets;
  std::map<std::string_view, size_t> set_of_key;
  for (auto& words : SplitByKey(*command.command, command.args)) {
    const cluster::KeyRef& ref = keys[checks.size()];
    const size_t index = set_of_key.try_emplace(ref.key, sets.size()).first->second;
    if (index == sets.size()) sets.push_back(PartOn(ref, command, {words[0]}));
    sets[index].words.insert(sets[index].words.end(), words.begin() + 1, words.end());
    words[0] = "dyn.jsoncheck";
    checks.push_back(PartOn(ref, command, std::move(words)));
  }
  const std::vector<Reply> checked = co_await attempt_.Run(checks);
  if (const Reply* const error = FirstError(checked)) co_return *error;
  const std::vector<Reply> replies = co_await attempt_.Run(sets);
  if (const Reply* const error = FirstError(replies)) attempt_.Fail(*error);
  for (const Reply& reply : replies) {
    if (reply.summary.status == Status::kEmpty) co_return reply;
  }
  co_return replies[0];
}

// ---- commands on copies

// Items have other dots in a copy. So this suits only commands that replace the collections which
// they change.
Task<Reply> BranchPlanner::RunOnCopies(const KeyCommand& command, OperationRequest& request) {
  KeyView copies(replica_);
  Reply reply;
  Outcome outcome;
  for (size_t copied = 0; copied == 0 || outcome.wants_more_keys;) {
    const auto missing =
        std::span(request.keys).subspan(std::exchange(copied, request.keys.size()));
    const bool has_all = co_await Copy(missing, copies);
    if (!has_all || copied == 0) co_return ErrorReply(kNotForwardable);
    resp::ReplyWriter writer(reply.bytes, command.protocol);
    outcome = executor_.Run(request, {.view = &copies}, {.now = now_, .only_plans = true}, writer);
  }
  reply.summary = outcome.summary;
  std::ranges::move(copies.notices(), std::back_inserter(notices_));
  std::forward_list<std::string> encoded;
  std::vector<Action> imports;
  for (size_t i = 0; i < outcome.changes.size(); ++i) {
    const cluster::Change& change = outcome.changes[i];
    if (change.kind() == cluster::Change::Kind::kNone) continue;
    storage::Check(change.kind() != cluster::Change::Kind::kElements || change.replaces_all(),
                   "a command that changes items of several keys is taken apart");
    imports.emplace_back(Action::On(request.keys[i], Action::Kind::kImport))
        .words.emplace_back(encoded.emplace_front(cluster::EncodeChanges({&change, 1})));
  }
  co_await attempt_.Run(imports);
  co_return reply;
}

// Returns false if the attempt has failed.
Task<bool> BranchPlanner::Copy(std::span<const cluster::KeyRef> keys, KeyView& copies) {
  std::vector<Action> exports;
  const std::set<cluster::KeyRef, KeyBefore> each_once(keys.begin(), keys.end());
  exports.reserve(each_once.size());
  for (const cluster::KeyRef& ref : each_once)
    exports.push_back(Action::On(ref, Action::Kind::kExport));
  const std::vector<Reply> values = co_await attempt_.Run(exports);
  if (const Reply* const error = FirstError(values)) attempt_.Fail(*error);
  for (size_t i = 0; i < values.size() && !attempt_.has_failed(); ++i) {
    auto changes = cluster::DecodeChanges(values[i].bytes);
    if (!changes) {
      attempt_.Fail(ErrorReply(kNotForwardable));
      break;
    }
    // The deletion hides this node's own record of the key.
    copies.Change(exports[i].keys[0], cluster::Change::Delete(), now_.unix_ms);
    for (cluster::Change& change : *changes)
      copies.Change(exports[i].keys[0], std::move(change), now_.unix_ms);
  }
  co_return !attempt_.has_failed();
}

}  // namespace cartwheel::server
