#include "server/peers/gateway.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "cluster/wire/message_codec.h"
#include "server/execute/block.h"
#include "server/execute/stored_items.h"
#include "server/ops/parsers.h"
#include "server/peers/cluster_errors.h"
#include "server/peers/gather.h"
#include "server/peers/node_options.h"
#include "server/peers/verify_report.h"
#include "server/table/command.h"
#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

cluster::Time OwnTime(Now now) {
  return {.unix_ms = now.unix_ms(), .monotonic_us = now.monotonic_us};
}

// When the command changes nothing any more. A message of the future shows that the clock here
// stood still, with the whole machine: nobody knows for how long the message has been waiting.
int64_t UntilOf(const cluster::Forward& message, Now now) {
  constexpr int64_t kDriftUs = 100'000;
  const bool stood_still = message.sent_us > now.monotonic_us + kDriftUs;
  return stood_still ? 0 : message.sent_us + message.within_us;
}

ReplySummary SummaryIn(const cluster::ForwardReply& message) {
  return message.summary ? *message.summary : SummaryOfOldNode(message.reply);
}

std::string_view FirstKey(Args args, std::span<const size_t> key_indexes) {
  return key_indexes.empty() ? std::string_view() : args[key_indexes[0]];
}

bool HasLongReply(const Command* command) {
  return command != nullptr && command->HasTrait(kLongReply);
}

// Clients never send it.
constexpr Command kDeleteExpired = {.name = "expired",
                                    .arity = 2,
                                    .flags = kWrite,
                                    .keys = {.first = 1, .last = 1, .step = 1, .flags = kKeyRw},
                                    .parse = ParseDeleteExpired,
                                    .ordering = Ordering::kLikeKey,
                                    .group = "generic",
                                    .summary = "Deletes a key that has expired."};

}  // namespace

Gateway::Gateway(cluster::Replica& store, ChangedKeys& changed_keys, Executor& executor,
                 const Config& config, const ClusterOptions& options)
    : options_(options),
      store_(store),
      changed_keys_(changed_keys),
      clock_(options.self),
      node_(store, RingOf(options), NodeOptions(options, config)),
      executor_(executor),
      coordination_(node_, store, executor, config) {
  executor.TellUses(node_.eviction());
  node_.lone_reads().SetEnabled(config.dyn_lone_reads);
  node_.AllowOneCoordinator(config.dyn_one_coordinator);
  node_.gossip().SetCluster(options_.cluster_id);
  clock_.SetMembers(node_.ring().members());
  store_.SetClockLag(cluster::ClusterClock::kNever);  // until it has heard the others' clocks
}

Gateway::~Gateway() = default;

void Gateway::SetTopology(const cluster::Topology* topology, Now now) {
  TakeTopology(topology, options_);
  node_.gossip().SetCluster(options_.cluster_id);
  cluster::Ring ring = RingOf(options_, &node_.ring());
  clock_.SetMembers(ring.members());
  store_.SetClockLag(clock_.LagMs(OwnTime(now)));
  const cluster::Ownership ownership = OwnershipOf(options_, ring);
  node_.SetRing(std::move(ring), ownership, TimeOf(now));
  // No coordinator is going to wake the blocked clients of a node that was taken out.
  if (options_.cluster_id == 0) key_waits_.LookAgain(TimeOf(now));
}

// ---- a client's operation

bool Gateway::Begin(Place place, const Command& command, Args args,
                    const Coordination::Terms& terms, Now now) {
  KeyIndexesOf(command, args, key_indexes_);
  const bool writes = (command.flags & kReadOnly) == 0;
  const Ordering ordering = OrderingOf(command, args);
  // A script may use keys that it has not declared.
  const bool has_keys = !key_indexes_.empty() || (IsBlock(command) && node_.HasOneCoordinator());
  if (ordering == Ordering::kLinearizable && has_keys) {
    BeginDecision(place, command, args, terms, now);
    return true;
  }
  const cluster::NodeId first =
      key_indexes_.empty()
          ? options_.self
          : CoordinatorOf(command, ordering, {terms.database, args[key_indexes_[0]]});
  const auto goes_with_first = [&](size_t index) {
    const cluster::KeyRef ref{terms.database, args[index]};
    const cluster::Partition partition = cluster::PartitionOfKey(ref.key);
    if (partition == cluster::PartitionOfKey(args[key_indexes_[0]])) return true;
    const bool needs_own_term = ordering == Ordering::kLikeKey && !node_.HasOneCoordinator() &&
                                store_.IsDecided(ref, partition);
    return !needs_own_term && CoordinatorOf(command, ordering, ref) == first;
  };
  const bool one = key_indexes_.size() <= 1 || std::ranges::all_of(key_indexes_, goes_with_first);
  if (one && !writes && NeedsSessionHere(args, terms)) {
    BeginAt(options_.self, place, command, args, terms, now);
  } else if (one) {
    BeginAt(first, place, command, args, terms, now);
  } else if (command.gather != Gather::kNever) {
    Scatter(place, command, args, terms, now);
  } else {
    // What is taken from the first key is taken at one node.
    const bool at_first = ordering == Ordering::kAtCoordinator || (writes && node_.is_full());
    BeginAt(at_first ? first : options_.self, place, command, args, terms, now);
  }
  // Whether what another node runs is an update is not known here, unless it only reads.
  const bool here = one && first == options_.self;
  return here ? coordination_.LastWasUpdate() : writes;
}

// Of the read whose keys are in key_indexes_. A forward tells what the connection has seen of one
// key only. That matters while an owner is away, as the others may lack it.
bool Gateway::NeedsSessionHere(Args args, const Coordination::Terms& terms) {
  if (key_indexes_.size() < 2 || terms.session == nullptr) return false;
  const auto is_away = [this](cluster::NodeId owner) {
    return owner != options_.self && !node_.peers().IsHealthy(owner);
  };
  return std::ranges::any_of(key_indexes_, [&](size_t index) {
    const cluster::Seen* const seen = terms.session->Find({terms.database, args[index]});
    return seen != nullptr && !seen->in_pages &&
           std::ranges::any_of(node_.ring().OwnersOf(cluster::PartitionOfKey(args[index])),
                               is_away);
  });
}

bool Gateway::ReadAlone(const Command& command, Args args, const Coordination::Terms& terms,
                        Now now, resp::ReplyWriter reply) {
  if (!coordination_.ReadAlone(command, args, terms, TimeOf(now), reply)) return false;
  ++hops_.coordinated_here;
  return true;
}

cluster::NodeId Gateway::CoordinatorOf(const Command& command, Ordering ordering,
                                       const cluster::KeyRef& ref) {
  const bool at_decider = ordering == Ordering::kLikeKey && command.HasTrait(kOverwrites)
                              ? store_.IsDecided(ref, cluster::PartitionOfKey(ref.key))
                              : ordering > Ordering::kMerges;
  const cluster::NodeId node = at_decider
                                   ? node_.DeciderOf(ref)
                                   : node_.CoordinatorOf(ref, (command.flags & kReadOnly) == 0);
  // A node of an earlier version runs no blocks, or knows no users: this one does it instead.
  return IsBlock(command) && !node_.peers().Takes(node, cluster::kTakesUsers) ? options_.self
                                                                              : node;
}

cluster::NodeId Gateway::KeepsOrderOf(const Command& command, Args args,
                                      cluster::Database database) {
  const Ordering ordering = OrderingOf(command, args);
  if (!Coordination::IsPlainWrite(ordering)) return cluster::kNoNode;
  KeyIndexesOf(command, args, key_indexes_);
  if (key_indexes_.size() != 1) return cluster::kNoNode;
  const cluster::NodeId node = CoordinatorOf(command, ordering, {database, args[key_indexes_[0]]});
  const bool keeps = node != options_.self && node_.peers().Takes(node, cluster::kTakesPipelines);
  return keeps ? node : cluster::kNoNode;
}

void Gateway::BeginDecision(DecisionAttempts::Client client, const Command& command, Args args,
                            const Coordination::Terms& terms, Now now) {
  Attempt(attempts_.Add({client,
                         &command,
                         {args.begin(), args.end()},
                         terms,
                         now.monotonic_us + options_.deadline_us}),
          now);
}

void Gateway::Attempt(uint64_t decision, Now now) {
  const DecisionAttempts::Decision& kept = attempts_.at(decision);
  const std::vector<std::string_view> args(kept.args.begin(), kept.args.end());
  KeyIndexesOf(*kept.command, args, key_indexes_);
  const cluster::KeyRef ref{kept.terms.database, FirstKey(args, key_indexes_)};
  BeginAt(CoordinatorOf(*kept.command, Ordering::kLinearizable, ref), ForDecision{decision},
          *kept.command, args, kept.terms, now);
}

void Gateway::Forget(const cluster::SessionContext& session) {
  attempts_.Forget(session);
  coordination_.Forget(session);
  key_waits_.Forget(session);
  forwarder_.Forget(session);
  for (auto& [id, walk] : walks_) {
    if (walk.terms.writes == &session.writes()) walk.terms.writes = nullptr;
  }
  std::erase_if(waits_, [&](const auto& wait) {
    if (wait.second.session != &session) return false;
    node_.EndWait(wait.first);
    return true;
  });
}

void Gateway::Scatter(const Origin& origin, const Command& command, Args args,
                      const Coordination::Terms& terms, Now now) {
  const auto parts = SplitByKey(command, args);
  const uint64_t id = next_gatherer_++;
  gatherers_.emplace(id, Gatherer{.origin = origin,
                                  .protocol = terms.protocol,
                                  .command = &command,
                                  .replies = std::vector<Reply>(parts.size()),
                                  .missing = parts.size()});
  const Ordering ordering = OrderingOf(command, args);
  for (size_t i = 0; i < parts.size(); ++i) {
    const cluster::KeyRef ref{terms.database, parts[i][1]};
    BeginAt(CoordinatorOf(command, ordering, ref), ForGatherer{id, i}, command, parts[i], terms,
            now);
  }
}

void Gateway::BeginAt(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                      Args args, const Coordination::Terms& terms, Now now,
                      const cluster::Seen* seen) {
  // It was taken out while the operation waited for another node.
  if (options_.cluster_id == 0) {
    return Deliver(origin, ErrorReply(kTakenOut), now);
  }
  if (const std::string_view error = WhyTooLong(args); !error.empty())
    return Deliver(origin, ErrorReply(error), now);
  if (coordinator != options_.self) {
    return ForwardTo(coordinator, origin, command, args, terms, now);
  }
  if (!std::holds_alternative<ForPeer>(origin)) ++hops_.coordinated_here;
  const CallId id = coordination_.Begin(command, args, terms, seen, TimeOf(now));
  origins_.emplace(id, origin);
}

// Returns the error for a command that does not fit into a frame, or "" if it does.
std::string_view Gateway::WhyTooLong(Args args) const {
  size_t bytes = 0;
  for (const std::string_view arg : args) bytes += arg.size();
  if (bytes <= kMaxReplicatedBytes) return "";
  if (node_.peers().AnyLacks(cluster::kTakesLongWork)) return kTooLongForOldMembers;
  return bytes > kMaxLongReplicatedBytes ? kTooLongForLongFrames : "";
}

// ---- what comes from elsewhere

void Gateway::PeerUp(cluster::NodeId peer, Now now, uint64_t capabilities) {
  node_.PeerUp(peer, TimeOf(now), capabilities);
  TellClocks(peer, now);
  availability_.PeerUp(peer);
}

void Gateway::PeerDown(cluster::NodeId peer, Now now) {
  clock_.LinkDown(peer);
  awaited_keys_.Remove(peer);
  long_sender_.PeerDown(peer);
  LoseLongReplies(now, peer);
  node_.PeerDown(peer, TimeOf(now));
  forwarder_.PeerDown(peer, now.monotonic_us);
  DeliverLost(now);
}

void Gateway::PeerGone(cluster::NodeId peer, Now now) {
  forwarder_.PeerGone(peer, now.monotonic_us);
  DeliverLost(now);
}

void Gateway::OnMessage(cluster::NodeId from, const cluster::Message& message, Now now) {
  if (!node_.peers().IsMember(from)) return;
  node_.OnMessage(from, message, TimeOf(now));
  HearOfKeyWaits(from, message, now);
  availability_.OnMessage(from, message);
  if (const auto* forward = std::get_if<cluster::Forward>(&message)) {
    OnForward(from, *forward, now);
  } else if (const auto* reply = std::get_if<cluster::ForwardReply>(&message)) {
    OnForwardReply(from, *reply, now);
  } else if (std::holds_alternative<cluster::Ping>(message)) {
    TellClocks(from, now);
    TellOfSlowCalls(from, now);
  } else if (const auto* clocks = std::get_if<cluster::Clocks>(&message)) {
    OnClocks(from, *clocks, now);
  } else if (std::holds_alternative<cluster::Stopping>(message)) {
    key_waits_.LookAgain(TimeOf(now));
  }
}

void Gateway::OnTime(Now now) {
  const auto line =
      clock_watch_.Look(clock_.AheadMs(OwnTime(now)), clock_.clocks_known(), now.monotonic_us);
  if (line) line->warning ? LogWarning(line->text) : LogNotice(line->text);
  node_.OnTime(TimeOf(now));
  forwarder_.OnTime(now.monotonic_us);
  DeliverLost(now);
  while (const auto decision = attempts_.TakeDue(now.monotonic_us)) Attempt(*decision, now);
  key_waits_.OnTime(TimeOf(now));
  awaited_keys_.OnTime(now.monotonic_us);
  long_sender_.OnTime(node_.peers(), now.monotonic_us);
  LoseLongReplies(now, cluster::kNoNode);
}

int64_t Gateway::NextDeadline() const {
  if (node_.has_staged()) return 0;
  return std::min({node_.NextDeadline(), forwarder_.NextDeadline(), key_waits_.NextDeadline(),
                   awaited_keys_.NextDeadline(), attempts_.NextDeadline(),
                   long_sender_.NextDeadline(), long_receiver_.NextDeadline()});
}

void Gateway::Committed(bool committed, bool durable, Now now) {
  coordination_.OnCommit(committed);
  long_sender_.Committed(committed);
  node_.Committed(committed, durable, TimeOf(now));
  forwarder_.Committed(now.monotonic_us);
  DeliverLost(now);
  availability_.Release([this](cluster::NodeId peer) { return forwarder_.Awaits(peer); });
}

bool Gateway::HasDrained() const {
  return calls_under_way() == 0 && attempts_.empty() && availability_.Awaited().empty();
}

// ---- nodes that are at work

// A part of each turn counts, so that a node whose turns are all long still finds a silent peer.
void Gateway::OnLongTurn(int64_t length_us, int64_t now_us) {
  long_turn_ended_us_ = now_us;
  constexpr int64_t kCountedUs = 10'000;
  const int64_t by_us = std::max<int64_t>(length_us - kCountedUs, 0);
  node_.peers().Postpone(by_us);
  node_.Postpone(by_us, cluster::kNoNode);
  forwarder_.Postpone(by_us);
  attempts_.Postpone(by_us);
}

void Gateway::OnLongFrame(cluster::NodeId peer, int64_t length_us, Now now) {
  NoteWork(peer, length_us, now);
  node_.gossip().TellOfWork(peer, length_us, now.monotonic_us);
}

void Gateway::NoteWork(cluster::NodeId peer, int64_t worked_us, Now now) {
  const int64_t by_us = node_.peers().NoteWork(peer, worked_us, now.monotonic_us);
  if (by_us <= 0) return;
  node_.Postpone(by_us, peer);
  attempts_.Postpone(by_us);
}

// A call may take long though all turns are short: it works in slices, or waits for a busy node.
// Its gateway pings while it waits.
void Gateway::TellOfSlowCalls(cluster::NodeId gateway, Now now) {
  const auto is_slow = [&](const auto& each) {
    const auto* const call = std::get_if<ForPeer>(&each.second);
    return call != nullptr && call->gateway == gateway &&
           now.monotonic_us - call->arrived_us >= options_.rpc_timeout_us;
  };
  if (std::ranges::any_of(origins_, is_slow))
    node_.gossip().TellOfWork(gateway, 0, now.monotonic_us);
}

// ---- what time it is

cluster::Time Gateway::TimeOf(Now now) const {
  return {.unix_ms = clock_.UnixMs(OwnTime(now)), .monotonic_us = now.monotonic_us};
}

Now Gateway::ClusterTime(Now now) const {
  constexpr int64_t kMicrosPerMilli = 1000;
  const int64_t behind_ms = clock_.UnixMs(OwnTime(now)) - now.unix_ms();
  return {.unix_us = now.unix_us + behind_ms * kMicrosPerMilli, .monotonic_us = now.monotonic_us};
}

// What the clocks themselves show: told the cluster's time, the members would agree on nothing.
void Gateway::TellClocks(cluster::NodeId peer, Now now) {
  node_.peers().Send(peer,
                     cluster::Clocks{.monotonic_us = now.monotonic_us, .unix_ms = now.unix_ms()});
}

void Gateway::OnClocks(cluster::NodeId from, const cluster::Clocks& message, Now now) {
  const cluster::Time theirs{.unix_ms = message.unix_ms, .monotonic_us = message.monotonic_us};
  constexpr int64_t kBacklogLastsUs = 1'000'000;
  const int64_t worked_at_us =
      std::max(long_turn_ended_us_, node_.peers().WorkedAt(from).value_or(INT64_MIN));
  clock_.Heard(from, theirs, OwnTime(now), now.monotonic_us - kBacklogLastsUs < worked_at_us);
  store_.SetClockLag(clock_.LagMs(OwnTime(now)));
}

// ---- replies

std::vector<Gateway::Answer> Gateway::TakeReplies(Now now) {
  for (const cluster::WorkNotice& notice : node_.gossip().TakeNotices())
    NoteWork(notice.from, notice.worked_us, now);
  // What becomes known may begin something else, which may be over at once.
  while (TakeEvents(now) || DoForKeyWaits(now)) {
  }
  return std::exchange(replies_, {});
}

// False: there was nothing.
bool Gateway::TakeEvents(Now now) {
  const cluster::Time time = TimeOf(now);
  bool any = coordination_.Resume(time);
  any |= coordination_.TakeAdmitted(time);
  while (const auto event = node_.NextEvent()) {
    any = true;
    if (const auto* listed = std::get_if<cluster::Node::ListDone>(&*event)) {
      OnListed(*listed, now);
    } else if (const auto* waited = std::get_if<cluster::Node::WaitDone>(&*event)) {
      OnWaited(waited->id, waited->replicas);
    } else if (const auto* verified = std::get_if<cluster::Node::VerifyDone>(&*event)) {
      OnVerified(*verified);
    } else {
      coordination_.On(*event, time);
    }
  }
  while (auto finished = coordination_.TakeFinished()) {
    any = true;
    const auto found = origins_.find(finished->id);
    if (found == origins_.end()) continue;
    const Origin origin = found->second;
    origins_.erase(found);
    Deliver(origin, std::move(finished->reply), now, &*finished);
  }
  return any;
}

void Gateway::Deliver(const Origin& origin, Reply reply, Now now,
                      const Coordination::Finished* call) {
  if (const auto* place = std::get_if<Place>(&origin)) {
    replies_.push_back({*place, std::move(reply)});
  } else if (const auto* peer = std::get_if<ForPeer>(&origin)) {
    DeliverToPeer(*peer, std::move(reply), call);
  } else if (const auto* part = std::get_if<ForGatherer>(&origin)) {
    DeliverPart(*part, std::move(reply), now);
  } else if (const auto* attempt = std::get_if<ForDecision>(&origin)) {
    const auto client =
        attempts_.Answered(attempt->decision, reply.summary.status, now.monotonic_us);
    if (!client) return;
    if (const auto* wait = std::get_if<WaitId>(&*client))
      return key_waits_.Tried(*wait, std::move(reply));
    replies_.push_back({std::get<Place>(*client), std::move(reply)});
  } else {
    OnAnsweredAbout(std::get<ForWalk>(origin), std::move(reply), now);
  }
}

void Gateway::DeliverToPeer(const ForPeer& peer, Reply reply, const Coordination::Finished* call) {
  if (peer.takes_long_reply && reply.bytes.size() >= kLongReplyPart)
    return long_sender_.Add(peer.gateway, peer.sequence, std::move(reply.bytes), reply.uncommitted);
  cluster::ForwardReply message = MessageOf(peer.gateway, peer.sequence, reply);
  if (call != nullptr) message.writes = call->writes.Ranges();
  if (call != nullptr && call->seen != nullptr) message.seen = *call->seen;
  reply.uncommitted ? node_.peers().Send(peer.gateway, message)
                    : node_.peers().SendAnyway(peer.gateway, message);
  remembered_[peer.gateway].Finish(peer.sequence, std::move(reply), std::move(message.writes));
}

cluster::ForwardReply Gateway::MessageOf(cluster::NodeId to, uint64_t sequence,
                                         const Reply& reply) const {
  cluster::ForwardReply message{.sequence = sequence, .reply = reply.bytes};
  if (node_.peers().Takes(to, cluster::kTakesStatus)) message.summary = reply.summary;
  return message;
}

void Gateway::DeliverPart(const ForGatherer& part, Reply reply, Now now) {
  const auto found = gatherers_.find(part.gatherer);
  if (found == gatherers_.end()) return;
  Gatherer& gatherer = found->second;
  gatherer.uncommitted |= reply.uncommitted;
  gatherer.replies[part.part] = std::move(reply);
  if (--gatherer.missing > 0) return;
  const Gatherer whole = std::move(gatherer);
  gatherers_.erase(found);
  Reply gathered = GatherReplies(*whole.command, whole.replies, whole.protocol);
  gathered.uncommitted = whole.uncommitted;
  Deliver(whole.origin, std::move(gathered), now);
}

// ---- forwarded operations

void Gateway::ForwardTo(cluster::NodeId coordinator, const Origin& origin, const Command& command,
                        Args args, const Coordination::Terms& terms, Now now) {
  ++hops_.passed_on;
  const auto* const place = std::get_if<Place>(&origin);
  if (place == nullptr || !HasLongReply(&command))
    return forwarder_.Forward(coordinator, origin, command, args, terms, now.monotonic_us);
  const auto sequence =
      forwarder_.SendUntracked(coordinator, command, args, terms, now.monotonic_us);
  if (!sequence) return Deliver(origin, ErrorReply(kCoordinatorLost), now);
  long_receiver_.Await(*sequence, coordinator, *place, now.monotonic_us);
}

void Gateway::OnForwardReply(cluster::NodeId from, const cluster::ForwardReply& message, Now now) {
  if (auto whole = long_receiver_.Take(message.sequence, from, message.reply, now.monotonic_us)) {
    // A reply that came in parts is a value, and has no summary.
    const bool is_short = whole->bytes.size() < kLongReplyPart;
    const ReplySummary summary = is_short ? SummaryIn(message) : ReplySummary{};
    return Deliver(whole->place, {std::move(whole->bytes), summary}, now);
  }
  const ReplySummary summary = SummaryIn(message);
  if (const auto origin = forwarder_.OnReply(from, message, summary, now.monotonic_us))
    Deliver(*origin, {std::string(message.reply), summary}, now);
  DeliverLost(now);
}

void Gateway::DeliverLost(Now now) {
  for (auto& [call, reply] : forwarder_.TakeLost())
    reply ? Deliver(call.origin, *std::move(reply), now) : SendElsewhere(call, now);
}

void Gateway::LoseLongReplies(Now now, cluster::NodeId down) {
  for (const Place place : long_receiver_.TakeLost(now.monotonic_us, down))
    Deliver(place, ErrorReply(kCoordinatorLost), now);
}

// A node that was lost or silent is not chosen again, so in the end this node is left.
void Gateway::SendElsewhere(const Forwarder::Call& call, Now now) {
  std::vector<std::string_view> args;
  call.ListArguments(args);
  const cluster::NodeId next = node_.CoordinatorOf(call.ref());
  BeginAt(next == call.to ? options_.self : next, call.origin, *call.command, args, call.terms,
          now);
}

void Gateway::OnForward(cluster::NodeId from, const cluster::Forward& message, Now now) {
  const auto protocol = message.resp == 3 ? resp::Protocol::kResp3 : resp::Protocol::kResp2;

  RememberedReplies& remembered = remembered_[from];
  if (!remembered.Begin(message.sequence)) {
    if (const auto* const answer = remembered.Find(message.sequence)) {
      cluster::ForwardReply again = MessageOf(from, message.sequence, answer->reply);
      again.writes = answer->writes;
      node_.peers().Send(from, again);
    }
    return;
  }
  const Args args(message.arguments.data(), message.arguments.size());
  const Command* const command = FindForwarded(args);
  const Origin origin = ForPeer{from, message.sequence, now.monotonic_us, HasLongReply(command)};
  if (command == nullptr || !Validate(message.levels) ||
      message.database >= cluster::kMaxDatabases) {
    return Deliver(origin, ErrorReply(kNotForwardable), now);
  }
  Coordination::Terms terms{
      .database = message.database, .protocol = protocol, .levels = message.levels};
  terms.user = message.user;
  terms.follows = message.follows;
  if (message.within_us != 0) terms.until_us = UntilOf(message, now);
  BeginAt(options_.self, origin, *command, args, terms, now, &message.session);
}

// ---- blocked clients

void Gateway::BeginKeyWait(Place place, const Command& command, Args args,
                           const Coordination::Terms& terms, Now now) {
  key_waits_.Begin(place, command, args, terms, node_.HasOneCoordinator(), TimeOf(now));
}

// Returns false if there was nothing to do.
bool Gateway::DoForKeyWaits(Now now) {
  while (const auto key = changed_keys_.Take()) WakeFor({key->first, key->second}, now);
  auto outputs = key_waits_.TakeOutputs();
  for (KeyWaits::Output& output : outputs) {
    std::visit([&](auto& each) { Do(each, now); }, output);
  }
  return !outputs.empty();
}

void Gateway::Do(KeyWaits::Try& output, Now now) {
  const std::vector<std::string_view> args(output.args.begin(), output.args.end());
  BeginDecision(output.wait, *output.command, args, output.terms, now);
}

void Gateway::Do(KeyWaits::Tell& output, Now now) {
  const cluster::AwaitKey message{.wait = output.wait,
                                  .ref = {output.database, output.key},
                                  .since_ms = static_cast<uint64_t>(output.since_ms),
                                  .is_over = output.is_over,
                                  .type = output.type};
  const cluster::NodeId coordinator = node_.DeciderOf(message.ref);
  if (coordinator == options_.self)
    return awaited_keys_.Hear(coordinator, message, now.monotonic_us);
  node_.peers().SendAnyway(coordinator, message);
}

void Gateway::Do(KeyWaits::Ended& output, Now) {
  replies_.push_back({output.place, std::move(output.reply)});
}

void Gateway::HearOfKeyWaits(cluster::NodeId from, const cluster::Message& message, Now now) {
  if (const auto* await = std::get_if<cluster::AwaitKey>(&message)) {
    awaited_keys_.Hear(from, *await, now.monotonic_us);
  } else if (const auto* ready = std::get_if<cluster::KeyReady>(&message)) {
    key_waits_.Ready(ready->wait, ready->ref.key);
  }
}

void Gateway::WakeFor(const cluster::KeyRef& ref, Now now) {
  cluster::Loaded loaded;
  const auto value = store_.Load(ref, TimeOf(now).unix_ms, loaded, cluster::Items::kMayStayPacked);
  if (!value || !*value || (*value)->type == cluster::Type::kString) return;
  const uint64_t items = CountItems(store_, loaded, (*value)->type);
  for (const AwaitedKeys::Client& client :
       awaited_keys_.Wake(ref, (*value)->type, items, now.monotonic_us)) {
    if (client.gateway == options_.self) {
      key_waits_.Ready(client.wait, ref.key);
    } else {
      node_.peers().Send(client.gateway, cluster::KeyReady{.wait = client.wait, .ref = ref});
    }
  }
}

// ---- walks over the keyspace

void Gateway::BeginWalk(Place place, const KeyspaceRequest& request,
                        const Coordination::Terms& terms, uint64_t random, Now now) {
  const uint64_t id = next_gatherer_++;
  const auto [walk, added] =
      walks_.emplace(id, Walk{.place = place,
                              .terms = terms,
                              .walk = KeyspaceWalk(request, terms.database, terms.protocol, random),
                              .replies = {}});
  walk->second.terms.session = nullptr;  // what it has seen of the keys does not matter
  Go(id, walk->second.walk.Begin(true), now);
}

void Gateway::Go(uint64_t id, KeyspaceWalk::Step step, Now now) {
  if (auto* done = std::get_if<KeyspaceWalk::Done>(&step)) {
    return EndWalk(id, std::move(done->reply));
  }
  if (const auto* ask = std::get_if<KeyspaceWalk::Ask>(&step)) return Ask(id, *ask, now);
  const auto& list = std::get<KeyspaceWalk::List>(step);
  const Coordination::Terms& terms = walks_.at(id).terms;
  const auto request =
      node_.BeginList(list.database, list.from, list.until, list.count, terms.levels, TimeOf(now));
  if (!request) return Go(id, walks_.at(id).walk.Failed(ErrorReply(kTooManyRequests)), now);
  listings_.emplace(*request, id);
}

void Gateway::OnListed(const cluster::Node::ListDone& done, Now now) {
  const auto found = listings_.find(done.id);
  if (found == listings_.end()) return;
  const uint64_t id = found->second;
  listings_.erase(found);
  Walk& walk = walks_.at(id);
  if (done.outcome.kind == cluster::ReadOutcome::Kind::kTooFew) {
    const std::string error = DescribeFailedRead(done.outcome, node_.in_cluster());
    return Go(id, walk.walk.Failed(ErrorReply(error)), now);
  }
  walk.uncommitted = uncommitted();
  Go(id,
     walk.walk.Listed({.keys = done.list->keys(),
                       .next = done.list->next(),
                       .database_keys = done.list->database_keys()}),
     now);
}

void Gateway::Ask(uint64_t id, const KeyspaceWalk::Ask& ask, Now now) {
  Walk& walk = walks_.at(id);
  walk.terms.database = ask.database;
  walk.replies.assign(ask.keys.size(), {});
  walk.missing = ask.keys.size();
  walk.uncommitted = false;
  const Coordination::Terms terms = walk.terms;  // the walk may be over with the last key
  const Command& command = *FindCommand(ask.command);
  const bool writes = (command.flags & kWrite) != 0;
  for (size_t i = 0; i < ask.keys.size(); ++i) {
    const std::array<std::string_view, 2> args = {command.name, ask.keys[i]};
    const cluster::KeyRef ref{ask.database, ask.keys[i]};
    BeginAt(node_.CoordinatorOf(ref, writes), ForWalk{id, i}, command, args, terms, now);
  }
}

void Gateway::OnAnsweredAbout(const ForWalk& key, Reply reply, Now now) {
  const auto found = walks_.find(key.walk);
  if (found == walks_.end()) return;
  Walk& walk = found->second;
  walk.uncommitted |= reply.uncommitted;
  walk.replies[key.key] = std::move(reply);
  if (--walk.missing == 0) Go(key.walk, walk.walk.Answered(walk.replies), now);
}

void Gateway::EndWalk(uint64_t id, Reply reply) {
  const auto walk = walks_.extract(id);
  reply.uncommitted = walk.mapped().uncommitted;
  replies_.push_back({walk.mapped().place, std::move(reply)});
}

// Any owner may be the only one that knows of a later expiry. After an hour R owners decide, so
// that a node that stays away does not fill the disks of the others.
void Gateway::DeleteExpired(const cluster::KeyRef& ref, cluster::ExpireAt expire_at, Now now) {
  constexpr int64_t kWaitsForAllMs = 3'600'000;
  if (node_.DeciderOf(ref) != options_.self) return;
  Coordination::Terms terms{.database = ref.database, .levels = options_.levels};
  if (TimeOf(now).unix_ms - expire_at < kWaitsForAllMs) {
    for (const cluster::NodeId owner : node_.ring().OwnersOf(cluster::PartitionOfKey(ref.key))) {
      if (owner != options_.self && !node_.peers().IsHealthy(owner)) return;
    }
    terms.levels.r = terms.levels.pr = terms.levels.n;
  }
  const std::array<std::string_view, 2> args = {kDeleteExpired.name, ref.key};
  BeginAt(options_.self, Place{}, kDeleteExpired, args, terms, now);
}

// ---- WAIT

void Gateway::BeginWait(Place place, const cluster::SessionContext& session,
                        const cluster::CopiesWait::Terms& terms, Now now) {
  if (!session.writes().complete()) {
    replies_.push_back({place, IntegerReply(0)});
    return;
  }
  const auto request = node_.BeginWait(session.writes(), terms, TimeOf(now));
  if (request) {
    waits_.emplace(*request, Wait{place, &session});
  } else {
    replies_.push_back({place, ErrorReply(kTooManyRequests)});
  }
}

bool Gateway::EndWait(SessionId session, std::string_view error) {
  if (key_waits_.End(session, error)) return true;
  const auto wait = std::ranges::find_if(
      waits_, [session](const auto& each) { return each.second.place.session == session; });
  if (wait == waits_.end()) return false;
  const auto [id, waiting] = *wait;
  const size_t replicas = node_.EndWait(id);
  if (error.empty()) {
    OnWaited(id, replicas);
  } else {
    waits_.erase(wait);
    replies_.push_back({waiting.place, ErrorReply(error)});
  }
  return true;
}

void Gateway::OnWaited(cluster::RequestId id, size_t replicas) {
  const auto wait = waits_.extract(id);
  if (wait.empty()) return;
  replies_.push_back({wait.mapped().place, IntegerReply(static_cast<int64_t>(replicas))});
}

// ---- CLUSTER VERIFY

void Gateway::BeginVerify(Place place, resp::Protocol protocol, bool with_keys, Now now) {
  verifying_.emplace(node_.BeginVerify(with_keys, TimeOf(now)), Verifying{place, protocol});
}

void Gateway::OnVerified(const cluster::Node::VerifyDone& done) {
  const auto verifying = verifying_.extract(done.id);
  if (verifying.empty()) return;
  Reply reply;
  resp::ReplyWriter(reply.bytes, verifying.mapped().protocol)
      .Verbatim(VerifyReport(done.verified, done.keys), "txt");
  replies_.push_back({verifying.mapped().place, std::move(reply)});
}

}  // namespace cartwheel::server
