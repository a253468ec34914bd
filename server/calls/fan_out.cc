#include "server/calls/fan_out.h"

#include <algorithm>
#include <array>
#include <boost/container/small_vector.hpp>
#include <string>
#include <utility>

#include "server/calls/gather.h"
#include "server/peers/cluster_errors.h"

namespace cartwheel::server {

bool FanOut::Parts::Take(size_t part, Reply reply) {
  uncommitted |= reply.uncommitted;
  replies[part] = std::move(reply);
  return --missing == 0;
}

void FanOut::Forget(const cluster::SessionContext& session) {
  for (auto& [id, walk] : walks_) walk.options.Forget(session);
}

// ---- a command on keys with several coordinators

void FanOut::Scatter(const Origin& origin, const Command& command, Args args,
                     const CallOptions& options, cluster::Time now) {
  struct Part {
    cluster::NodeId node;
    size_t team;
    boost::container::small_vector<std::string_view, 8> args;
  };
  const bool joins_keys = command.HasFlag(kReadOnly) && command.gather != Gather::kReplies;
  const bool by_team = std::holds_alternative<ForRelay>(origin);
  const Ordering ordering = OrderingOf(command, args);
  const auto step = static_cast<size_t>(command.keys.step);
  const uint64_t id = next_id_++;
  std::vector<size_t> part_of_key;
  part_of_key.reserve(args.size() / step);
  boost::container::small_vector<Part, 8> parts;
  const Args behind = ArgsBehindKeys(command, args);
  for (Args rest = args.subspan(1); rest.size() >= step + behind.size();
       rest = rest.subspan(step)) {
    const cluster::NodeId node =
        by_team
            ? node_.self()
            : router_.CoordinatorOf(command, ordering, {options.database, rest[0]}, options.levels);
    const size_t team =
        by_team ? node_.ring().teams().IndexOf(cluster::PartitionOfKey(rest[0])) : 0;
    const auto is_its = [&](const Part& each) { return each.node == node && each.team == team; };
    auto part = joins_keys ? std::ranges::find_if(parts, is_its) : parts.end();
    if (part == parts.end()) part = parts.insert(part, {node, team, {args[0]}});
    for (const std::string_view word : rest.first(step)) part->args.push_back(word);
    part_of_key.push_back(static_cast<size_t>(part - parts.begin()));
  }
  auto combiner = [&command, protocol = options.protocol,
                   part_of_key = std::move(part_of_key)](std::span<const Reply> replies) {
    return GatherReplies(command, replies, protocol, part_of_key);
  };
  gatherers_[id] = {origin, std::move(combiner), {std::vector<Reply>(parts.size()), parts.size()}};
  for (size_t i = 0; i < parts.size(); ++i) {
    for (const std::string_view word : behind) parts[i].args.push_back(word);
    router_.BeginAt(parts[i].node, ForGatherer{id, i}, command,
                    {parts[i].args.data(), parts[i].args.size()}, options, now);
  }
}

void FanOut::On(const ForGatherer& part, Reply reply) {
  const auto found = gatherers_.find(part.gatherer);
  if (found == gatherers_.end() || !found->second.parts.Take(part.part, std::move(reply))) return;
  const Gatherer& whole = found->second;
  Reply gathered = whole.combiner(whole.parts.replies);
  gathered.uncommitted = whole.parts.uncommitted;
  results_.push_back({whole.origin, std::move(gathered)});
  gatherers_.erase(found);
}

// ---- walks over the keyspace

void FanOut::BeginWalk(const Origin& origin, const KeyspaceRequest& request,
                       const CallOptions& options, uint64_t random, cluster::Time now,
                       std::vector<UnwrittenKey> unwritten) {
  const uint64_t id = next_id_++;
  Walk& walk =
      walks_
          .emplace(id, Walk{origin, options,
                            KeyspaceWalk(request, options.database, options.protocol, random),
                            std::move(unwritten)})
          .first->second;
  walk.options.session = nullptr;  // what the client has seen of the keys does not matter
  Go(id, walk.walk.Begin(true), now);
}

void FanOut::CountKeys(ReplyPlace place, size_t databases, CallOptions options, Combiner combiner,
                       cluster::Time now) {
  const uint64_t id = next_id_++;
  gatherers_[id] = {place, std::move(combiner), {std::vector<Reply>(databases), databases}};
  for (size_t i = 0; i < databases; ++i) {
    options.database = static_cast<cluster::Database>(i);
    BeginWalk(ForGatherer{id, i}, {.kind = WalkKind::kDbSize}, options, /*random=*/0, now);
  }
}

void FanOut::Go(uint64_t id, KeyspaceWalk::Step step, cluster::Time now) {
  Walk& walk = walks_.at(id);
  if (auto* const done = std::get_if<KeyspaceWalk::Done>(&step)) {
    done->reply.uncommitted = walk.parts.uncommitted;
    results_.push_back({walk.origin, std::move(done->reply)});
    walks_.erase(id);
    return;
  }
  if (const auto* const ask = std::get_if<KeyspaceWalk::Ask>(&step)) return Ask(id, *ask, now);
  const KeyspaceWalk::List& list = walk.list = std::get<KeyspaceWalk::List>(step);
  const auto request =
      node_.BeginList(list.database, list.from, list.until, list.count, walk.options.levels, now);
  if (!request) return Go(id, walk.walk.Failed(ErrorReply(kTooManyRequests)), now);
  listings_.emplace(*request, id);
}

void FanOut::On(const cluster::ListDone& done, cluster::Time now) {
  const auto listing = listings_.extract(done.id);
  if (listing.empty()) return;
  const uint64_t id = listing.mapped();
  Walk& walk = walks_.at(id);
  if (done.outcome.kind == cluster::ReadOutcome::Kind::kTooFew) {
    const std::string error = DescribeFailedRead(done.outcome, node_.in_cluster());
    return Go(id, walk.walk.Failed(ErrorReply(error)), now);
  }
  walk.parts.uncommitted = node_.has_staged() || executor_.uncommitted();
  KeyspaceWalk::Page page{.keys = done.list->keys(),
                          .next = done.list->next(),
                          .database_keys = done.list->database_keys()};
  for (const auto& [key, is_created] : walk.unwritten)
    page.ShowUnwritten(walk.list, key, is_created);
  Go(id, walk.walk.Listed(std::move(page)), now);
}

void FanOut::Ask(uint64_t id, const KeyspaceWalk::Ask& ask, cluster::Time now) {
  Walk& walk = walks_.at(id);
  walk.options.database = ask.database;
  walk.parts = {.replies = std::vector<Reply>(ask.keys.size()), .missing = ask.keys.size()};
  const Command& command = *FindCommand(ask.command);
  for (size_t i = 0; i < ask.keys.size(); ++i) {
    const auto& [key, agreed] = ask.keys[i];
    const std::array<std::string_view, 2> args = {command.name, key};
    const Ordering ordering = OrderingOf(command, args);
    CallOptions options = walk.options;
    const cluster::NodeId node =
        router_.CoordinatorOf(command, ordering, {ask.database, key}, options.levels);
    // That owner may be the one that is behind, so it must not answer under its lease. A read with
    // PR uses no lease, and the owner itself makes up PR 1.
    if (!agreed && ordering == Ordering::kNone &&
        node_.ring().Owns(node, cluster::PartitionOfKey(key)))
      options.levels.pr = std::max<uint8_t>(options.levels.pr, 1);
    router_.BeginAt(node, ForWalk{id, i}, command, args, options, now);
  }
}

void FanOut::On(const ForWalk& key, Reply reply, cluster::Time now) {
  const auto found = walks_.find(key.walk);
  if (found == walks_.end()) return;
  Walk& walk = found->second;
  if (walk.parts.Take(key.key, std::move(reply)))
    Go(key.walk, walk.walk.Answered(walk.parts.replies), now);
}

}  // namespace cartwheel::server
