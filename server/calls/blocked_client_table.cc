#include "server/calls/blocked_client_table.h"

#include <algorithm>
#include <utility>

#include "server/calls/gather.h"
#include "server/execute/block.h"
#include "server/peers/cluster_errors.h"
#include "server/table/command.h"
#include "storage/check.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

// Returns true for commands such as BLMOVE, which move an item to a destination key. The client
// waits only for the source key.
bool MovesElement(const Command& command) {
  return command.keys.flags_of_rest != 0;
}

// Returns true for XREAD and XREADGROUP. Their reply has all named streams that have entries, so
// they always run with all their keys.
bool ReadsAllKeys(const Command& command) {
  return command.keys.streams_at != 0;
}

// Returns the arguments of the command as if it named only its key with the index `key`. A command
// that needs all its keys, such as BLMOVE or XREAD, is returned unchanged.
std::vector<std::string> ForOneKey(const Command& command, const std::vector<std::string>& args,
                                   size_t key) {
  if (MovesElement(command) || ReadsAllKeys(command)) return args;
  const std::vector<std::string_view> views(args.begin(), args.end());
  const std::vector<std::string_view> one = WithOnlyKey(command, views, key);
  return {one.begin(), one.end()};
}

// Whether the reply says that the attempt was refused and did nothing, for example because no
// coordinator had a majority.
bool IsRefusal(const Reply& reply) {
  return reply.summary.status == Status::kRetry || (reply.summary.status == kNoMajority.status &&
                                                    ErrorTextOf(reply.bytes) == kNoMajority.text);
}

}  // namespace

void BlockedClientTable::Begin(ReplyPlace place, const Command& command, Args args,
                               const CallOptions& options, const cluster::Routing& routing,
                               cluster::Time now) {
  const WaitId id = next_id_++;
  Wait& wait = waits_[id];
  wait.place = place;
  wait.command = &command;
  wait.args.assign(args.begin(), args.end());
  wait.options = options;
  wait.since_ms = now.unix_ms;
  std::vector<size_t> indexes;
  KeyIndexesOf(command, args, indexes);
  if (MovesElement(command)) indexes.resize(std::min<size_t>(indexes.size(), 1));
  for (const size_t index : indexes) wait.keys.emplace_back(args[index]);
  const auto request = Parse(wait, args);
  if (!request) return Finish(waits_.find(id), ErrorReply(request.error()));
  const int64_t timeout_ms = TimeoutOf(request->operation);
  if (timeout_ms != 0) wait.until_us = now.monotonic_us + timeout_ms * 1000;
  // XREAD is tried on all its keys at once, even if they are of different teams, since its reply
  // has all streams with entries. Other commands try the keys of different teams one by one.
  const auto* const read = std::get_if<XReadOp>(&request->operation);
  const auto is_of_team = [&](const std::string& key) {
    return routing.AreOfOneTeam(wait.keys[0], key);
  };
  if (read == nullptr && !std::ranges::all_of(wait.keys, is_of_team))
    return LookAtAll(id, wait, now.monotonic_us);
  Schedule(id, wait, now.monotonic_us);
  if (read != nullptr && NeedsLastIds(*read))
    wait.to_try.push_back({.key = kLastIdsOfAll, .was_woken = false});
  wait.to_try.push_back({.key = kAllKeys, .was_woken = false});
  TryNext(id, wait);
}

// Parses the wait's command, and notes in `wait.wanted` what the client waits for in each key.
std::expected<OperationRequest, std::string> BlockedClientTable::Parse(Wait& wait, Args args) {
  OperationRequest request;
  if (const auto parsed = wait.command->parse(args, {}, request); !parsed)
    return std::unexpected(parsed.error());
  wait.wanted.clear();
  for (size_t key = 0; key < wait.keys.size(); ++key)
    wait.wanted.push_back({*AbsentIs(request.operation), AwaitedIn(request.operation, key)});
  return request;
}

void BlockedClientTable::TakeLastIds(Waits::iterator wait, Reply reply) {
  storage::Check(ReadsAllKeys(*wait->second.command), "only a reader of streams asks for last ids");
  if (reply.summary.status != Status::kDone) return Finish(wait, std::move(reply));
  std::vector<std::string>& args = wait->second.args;
  PinLastIds(reply.bytes, wait->second.keys.size(), args);
  std::ignore = Parse(wait->second, std::vector<std::string_view>(args.begin(), args.end()));
  TryNext(wait->first, wait->second);
}

void BlockedClientTable::Schedule(WaitId id, Wait& wait, int64_t now_us) {
  wait.due_us = IsPlanted(Mutation::kSubscribesOnce)
                    ? wait.until_us
                    : std::min(wait.until_us, now_us + kTellsEveryUs);
  due_.emplace(wait.due_us, id);
}

void BlockedClientTable::LookAtAll(WaitId id, Wait& wait, int64_t now_us) {
  Schedule(id, wait, now_us);
  const bool is_trying = !wait.to_try.empty();
  for (size_t key = 0; key < wait.keys.size(); ++key) {
    if (is_trying && std::ranges::count(wait.to_try, key, &Attempt::key) > 0) continue;
    wait.to_try.push_back({.key = key, .was_woken = false});
  }
  if (!is_trying) TryNext(id, wait);
}

void BlockedClientTable::TryNext(WaitId id, Wait& wait) {
  if (!wait.to_try.empty() && wait.to_try.front().key == kLastIdsOfAll) {
    std::vector<std::string> args = wait.keys;
    args.emplace(args.begin(), kLastIds.name);
    outputs_.emplace_back(Try{id, &kLastIds, std::move(args), wait.options});
  } else if (!wait.to_try.empty()) {
    const size_t key = wait.to_try.front().key;
    outputs_.emplace_back(
        Try{.wait = id,
            .command = wait.command,
            .args = key == kAllKeys ? wait.args : ForOneKey(*wait.command, wait.args, key),
            .options = wait.options});
  } else if (!std::exchange(wait.is_told, true)) {
    TellAll(id, wait, false);
  }
}

// A client that is already blocked keeps waiting if its key gets another type, so WRONGTYPE is
// ignored. There are two exceptions, in which WRONGTYPE ends the wait. One is XREADGROUP. The other
// is a client that was woken to move an item or to read several streams: the error is then about
// another key than the one that woke the client.
void BlockedClientTable::Tried(WaitId id, Reply reply) {
  const auto found = waits_.find(id);
  if (found == waits_.end()) return;
  Wait& wait = found->second;
  storage::Check(!wait.to_try.empty(), "an attempt is under way");
  const Attempt attempt = wait.to_try.front();
  wait.to_try.pop_front();
  if (attempt.key == kLastIdsOfAll) return TakeLastIds(found, std::move(reply));
  const bool has_other_keys =
      MovesElement(*wait.command) || (ReadsAllKeys(*wait.command) && wait.keys.size() > 1);
  const bool ignores_type =
      wait.is_told && !wait.wanted[0].is_of_group() && !(attempt.was_woken && has_other_keys);
  const Status status = reply.summary.status;
  const bool is_nothing =
      status == Status::kEmpty || (ignores_type && status == Status::kWrongType);
  // If this node has made the attempt on its own (LookAtAll) for a client that is already blocked,
  // a refusal does not go to the client. The attempt is repeated later.
  const bool is_put_off = wait.is_told && !attempt.was_woken && IsRefusal(reply);
  wait.must_look |= is_put_off;
  if (!is_nothing && !is_put_off) return Finish(found, std::move(reply));
  // Even if the timeout has passed, the command is tried once on each key before the wait ends.
  const bool has_seen_all = wait.is_told || wait.to_try.empty();
  if (wait.last_reply && has_seen_all) return Finish(found, *std::move(wait.last_reply));
  // Tells the key's coordinator, which may be another node by now, that the client still waits.
  if (wait.is_told) outputs_.emplace_back(TellOf(id, wait, attempt.key, false));
  TryNext(id, wait);
}

void BlockedClientTable::Ready(WaitId id, std::string_view key) {
  const auto found = waits_.find(id);
  if (found == waits_.end()) return;
  Wait& wait = found->second;
  const auto at = std::ranges::find(wait.keys, key);
  if (at == wait.keys.end()) return;
  const auto index = static_cast<size_t>(at - wait.keys.begin());
  // Nothing is added if an attempt on this key is already queued or under way. If that attempt
  // finds nothing, Tried tells the coordinator so, which can then wake the client again.
  if (std::ranges::count(wait.to_try, index, &Attempt::key) > 0) return;
  wait.to_try.push_back({.key = index, .was_woken = true});
  if (wait.to_try.size() == 1) TryNext(id, wait);
}

void BlockedClientTable::LookAgain(cluster::Time now) {
  for (auto& [id, wait] : waits_) {
    if (due_.erase({wait.due_us, id}) != 0) LookAtAll(id, wait, now.monotonic_us);
  }
}

void BlockedClientTable::Follow(const cluster::Tagging& tagging) {
  for (auto& [id, wait] : waits_) {
    for (size_t i = 0; i < wait.keys.size(); ++i) {
      std::string name = tagging.StoredNameOf({wait.options.database, wait.keys[i]});
      if (name == wait.keys[i]) continue;
      if (wait.is_told) outputs_.emplace_back(TellOf(id, wait, i, /*is_over=*/true));
      wait.keys[i] = std::move(name);
      if (wait.is_told) outputs_.emplace_back(TellOf(id, wait, i, /*is_over=*/false));
    }
  }
}

void BlockedClientTable::OnTime(cluster::Time now) {
  while (NextDeadline() <= now.monotonic_us) {
    const auto found = waits_.find(due_.extract(due_.begin()).value().second);
    auto& [id, wait] = *found;
    if (now.monotonic_us >= wait.until_us) {
      GiveUp(found, NullArrayReply(wait.options.protocol));
      continue;
    }
    if (std::exchange(wait.must_look, false)) {
      LookAtAll(id, wait, now.monotonic_us);
      continue;
    }
    Schedule(id, wait, now.monotonic_us);
    if (wait.is_told) TellAll(id, wait, false);
  }
}

int64_t BlockedClientTable::NextDeadline() const {
  return due_.empty() ? INT64_MAX : due_.begin()->first;
}

bool BlockedClientTable::End(SessionId session, std::string_view error) {
  const auto found = std::ranges::find_if(
      waits_, [session](const auto& each) { return each.second.place.session == session; });
  if (found == waits_.end()) return false;
  const resp::Protocol protocol = found->second.options.protocol;
  GiveUp(found, error.empty() ? NullArrayReply(protocol) : ErrorReply(error));
  return true;
}

// Ends the wait with `reply`. If an attempt is under way, the wait ends only after that attempt, so
// that an item that the attempt takes is not lost.
void BlockedClientTable::GiveUp(Waits::iterator wait, Reply reply) {
  if (wait->second.to_try.empty()) return Finish(wait, std::move(reply));
  wait->second.last_reply = std::move(reply);
}

void BlockedClientTable::Forget(const cluster::SessionContext& session) {
  std::erase_if(outputs_, [&session](const Output& output) {
    const Try* const attempt = std::get_if<Try>(&output);
    return attempt != nullptr && attempt->options.session == &session;
  });
  const auto found = std::ranges::find_if(
      waits_, [&session](const auto& each) { return each.second.options.session == &session; });
  if (found != waits_.end()) Erase(found);
}

BlockedClientTable::Counts BlockedClientTable::Count() const {
  Counts counts;
  std::map<std::pair<cluster::Database, std::string_view>, bool> has_group_reader;
  for (const auto& [id, wait] : waits_) {
    counts.beginning += wait.is_told ? 0 : 1;
    for (size_t i = 0; wait.is_told && i < wait.keys.size(); ++i)
      has_group_reader[{wait.options.database, wait.keys[i]}] |= wait.wanted[i].is_of_group();
  }
  counts.keys = has_group_reader.size();
  for (const auto& [key, has_one] : has_group_reader)
    counts.keys_of_group_readers += has_one ? 1 : 0;
  return counts;
}

BlockedClientTable::Tell BlockedClientTable::TellOf(WaitId id, const Wait& wait, size_t key,
                                                    bool is_over) {
  return {.wait = id,
          .database = wait.options.database,
          .key = wait.keys[key],
          .since_ms = wait.since_ms,
          .is_over = is_over,
          .wanted = wait.wanted[key],
          .levels = wait.options.levels};
}

void BlockedClientTable::TellAll(WaitId id, const Wait& wait, bool is_over) {
  for (size_t i = 0; i < wait.keys.size(); ++i) {
    outputs_.emplace_back(TellOf(id, wait, i, is_over));
  }
}

void BlockedClientTable::Finish(Waits::iterator wait, Reply reply) {
  outputs_.emplace_back(
      BlockedClientTable::Ended{.place = wait->second.place, .reply = std::move(reply)});
  Erase(wait);
}

void BlockedClientTable::Erase(Waits::iterator wait) {
  if (wait->second.is_told) TellAll(wait->first, wait->second, true);
  due_.erase({wait->second.due_us, wait->first});
  waits_.erase(wait);
}

}  // namespace cartwheel::server
