#include "server/calls/fan_out.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "server/calls/gather.h"
#include "server/peers/cluster_errors.h"
#include "storage/check.h"

namespace cartwheel::server {

bool FanOut::Parts::Take(size_t part, Reply reply) {
  storage::Check(missing > 0 && part < replies.size(), "each part is answered once");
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
  storage::Check(command.gather != Gather::kNever, "the command can be split");
  const bool is_relayed = std::holds_alternative<ForRelay>(origin);
  const bool by_team = is_relayed || !command.HasFlag(kReadOnly);
  const Ordering ordering = OrderingOf(command, args);
  auto [parts, part_of_key] = SplitByPlace(command, args, [&](std::string_view key) {
    return PartPlace{is_relayed ? node_.self()
                                : router_.CoordinatorOf(command, ordering, {options.database, key},
                                                        options.levels),
                     by_team ? node_.ring().teams().IndexOf(cluster::PartitionOfKey(key)) : 0};
  });
  auto combiner = [&command, protocol = options.protocol,
                   of_key = std::move(part_of_key)](std::span<const Reply> replies) {
    return GatherReplies(command, replies, protocol, of_key);
  };
  const uint64_t id = next_id_++;
  gatherers_[id] = {origin, std::move(combiner), {std::vector<Reply>(parts.size()), parts.size()}};
  for (size_t i = 0; i < parts.size(); ++i) {
    router_.BeginAt(parts[i].place.node, ForGatherer{id, i}, command,
                    {parts[i].args.data(), parts[i].args.size()}, options, now);
  }
}

void FanOut::On(const ForGatherer& part, Reply reply) {
  const auto found = gatherers_.find(part.gatherer);
  if (found == gatherers_.end() || !found->second.parts.Take(part.part, std::move(reply))) return;
  const Gatherer& whole = found->second;
  Reply gathered = whole.combiner(whole.parts.replies);
  gathered.uncommitted = whole.parts.uncommitted;
  gathered.summary.version = 0;
  gathered.summary.is_snapshot = false;
  const auto has_version = [](const Reply& each) { return each.summary.version != 0; };
  if (std::ranges::all_of(whole.parts.replies, has_version)) {
    for (const Reply& each : whole.parts.replies) gathered.summary.version += each.summary.version;
  }
  results_.push_back({whole.origin, std::move(gathered)});
  gatherers_.erase(found);
}

// ---- walks over the keyspace

void FanOut::BeginWalk(const Origin& origin, const KeyspaceRequest& request,
                       const CallOptions& options, uint64_t random, cluster::Time now,
                       std::vector<UnwrittenKey> unwritten) {
  const uint64_t id = next_id_++;
  const KeyspaceWalk first(request, options.database, options.protocol, random);
  Walk& walk =
      walks_
          .emplace(id, Walk{origin, options, first, first, now.monotonic_us, std::move(unwritten)})
          .first->second;
  walk.options.session = nullptr;  // what the client has seen of the keys does not matter
  Go(id, walk.walk.Begin(true), now);
}

void FanOut::CountKeys(ReplyPlace place, size_t databases, CallOptions options, Combiner combiner,
                       cluster::Time now) {
  storage::Check(databases > 0 && databases <= cluster::kMaxDatabases, "there are such databases");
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
  // Each team answers by a majority, or the listing fails.
  cluster::Levels levels = walk.options.levels;
  if (IsExact(walk)) {
    const auto majority = static_cast<uint8_t>(cluster::MajorityOf(node_.ring().copies()));
    levels.pr = std::max(levels.pr, majority);
  }
  const auto request = node_.BeginList(list.database, list.from, list.until, list.count, levels,
                                       ListersOf(walk), now);
  if (!request) return Go(id, walk.walk.Failed(ErrorReply(kTooManyRequests)), now);
  listings_.emplace(*request, id);
}

// Stand-ins matter only while a member is away, or has not got its hints since it was.
cluster::ListedBy FanOut::ListersOf(const Walk& walk) const {
  if (walk.walk.request().kind != WalkKind::kScan || !IsExact(walk) ||
      !node_.standings().has_nothing_to_say())
    return cluster::ListedBy::kAllMembers;
  const cluster::Levels& levels = walk.options.levels;
  const bool lease_suffices = levels.pr == 0 && levels.r <= cluster::MajorityOf(levels.n) &&
                              node_.teams().are_leases_enabled() &&
                              node_.peers().version().AllSpeak(cluster::kExactProtocol);
  return lease_suffices ? cluster::ListedBy::kOneOwner : cluster::ListedBy::kNextOwners;
}

bool FanOut::IsExact(const Walk& walk) const {
  return !walk.options.levels.reads_any_owner() && !config_.dyn_undecided;
}

// A walk shows all of a flush or nothing. The counts of DBSIZE are exact under leases, which the
// first question makes the nodes ask for.
void FanOut::On(const cluster::ListDone& done, cluster::Time now) {
  constexpr int64_t kDeadlinesForFlush = 30;
  const auto listing = listings_.extract(done.id);
  if (listing.empty()) return;
  const uint64_t id = listing.mapped();
  Walk& walk = walks_.at(id);
  if (done.outcome.kind == cluster::ReadOutcome::Kind::kTooFew) {
    if (done.list->has_met_flush()) {
      if (BeginAgainSoon(id, kDeadlinesForFlush * config_.dyn_deadline, now)) return;
      return Go(id, walk.walk.Failed(ErrorReply(kFlushGoesOn)), now);
    }
    const std::string error = DescribeFailedRead(done.outcome, node_.in_cluster());
    return Go(id, walk.walk.Failed(ErrorReply(error)), now);
  }
  bool is_estimate = false;
  if (walk.list.count == 0 && IsExact(walk) &&
      node_.peers().version().AllSpeak(cluster::kExactProtocol)) {
    const bool is_even = done.list->CoversEvenly();
    is_estimate = !is_even || !done.list->HaveAllLeases();
    const bool may_get_leases = is_even && node_.teams().are_leases_enabled();
    if (is_estimate && may_get_leases && BeginAgainSoon(id, config_.dyn_rpc_timeout, now)) return;
  }
  walk.parts.uncommitted = node_.has_staged() || executor_.uncommitted();
  KeyspaceWalk::Page page{.keys = done.list->keys(),
                          .next = done.list->next(),
                          .database_keys = walk.list.count == 0 ? done.list->EstimateKeys() : 0,
                          .is_estimate = is_estimate};
  if (walk.walk.request().follows_flush) page = {.keys = {}, .next = walk.list.until};
  for (const auto& [key, is_created] : walk.unwritten)
    page.ShowUnwritten(walk.list, key, is_created);
  Go(id, walk.walk.Listed(std::move(page)), now);
}

// Returns false if the walk has lasted for `patience_ms` already.
bool FanOut::BeginAgainSoon(uint64_t id, int64_t patience_ms, cluster::Time now) {
  constexpr int64_t kAgainAfterUs = 3'000;
  if (now.monotonic_us > walks_.at(id).began_us + patience_ms * 1000) return false;
  if (again_.empty()) again_us_ = now.monotonic_us + kAgainAfterUs;
  again_.push_back(id);
  return true;
}

void FanOut::OnTime(cluster::Time now) {
  if (now.monotonic_us < NextDeadline()) return;
  for (const uint64_t id : std::exchange(again_, {})) {
    Walk& walk = walks_.at(id);
    walk.walk = walk.from_start;
    Go(id, walk.walk.Begin(true), now);
  }
}

void FanOut::Ask(uint64_t id, const KeyspaceWalk::Ask& ask, cluster::Time now) {
  Walk& walk = walks_.at(id);
  walk.options.database = ask.database;
  const Command& command = *FindCommand(ask.command);
  struct Call {
    cluster::NodeId node;
    std::array<std::string_view, 2> args;
    CallOptions options;
  };
  std::vector<Call> calls;
  for (const auto& [key, agreed] : ask.keys) {
    const std::array<std::string_view, 2> args = {command.name, key};
    CallOptions options = walk.options;
    if (ask.is_at_each_member && router_.IsCutOff(args, std::array{1UZ}, options.levels, now)) {
      options.is_exact = false;
      for (const cluster::NodeId member : node_.routing().Healthy()) {
        if (node_.ring().IsNear(member)) calls.push_back({member, args, options});
      }
      continue;
    }
    const Ordering ordering = OrderingOf(command, args);
    const cluster::NodeId node =
        router_.CoordinatorOf(command, ordering, {ask.database, key}, options.levels);
    // That owner may be the one that is behind, so it must not answer under its lease. A read with
    // PR uses no lease, and the owner itself makes up PR 1.
    if (!agreed && ordering == Ordering::kNone &&
        node_.ring().Owns(node, cluster::PartitionOfKey(key)))
      options.levels.pr = std::max<uint8_t>(options.levels.pr, 1);
    calls.push_back({node, args, options});
  }
  walk.parts = {.replies = std::vector<Reply>(calls.size()), .missing = calls.size()};
  for (size_t i = 0; i < calls.size(); ++i)
    router_.BeginAt(calls[i].node, ForWalk{id, i}, command, calls[i].args, calls[i].options, now);
}

void FanOut::On(const ForWalk& key, Reply reply, cluster::Time now) {
  const auto found = walks_.find(key.walk);
  if (found == walks_.end()) return;
  Walk& walk = found->second;
  if (walk.parts.Take(key.key, std::move(reply)))
    Go(key.walk, walk.walk.Answered(walk.parts.replies), now);
}

}  // namespace cartwheel::server
