#include "server/features/search/share.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/stored_name.h"
#include "server/peers/node_driver.h"
#include "server/text/text.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kNoCurrentOwner =
    "CLUSTERDOWN no owner of some keys is known to have all their writes; see CLUSTER INFO";

ShareAnswer RefusalOfShare(std::string_view why) {
  return {.why = std::string(why)};
}

}  // namespace

cluster::NodeId AwaitTermIfChosen(Member& member, cluster::Partition partition, Now now) {
  cluster::Node& node = member.node();
  const cluster::Time time = member.node_driver().TimeOf(now);
  const cluster::Team& team = node.ring().teams().Of(partition);
  const cluster::Way way = node.ways(time).To(partition, now.monotonic_us);
  const cluster::NodeId holder =
      way.via != cluster::kNoNode ? way.via : node.routing().HolderFor(team);
  if (holder != node.self()) return holder;
  if (node.teams().HeldTerm(partition) == cluster::kNoTerm) node.teams().AwaitTerm(partition, time);
  return cluster::kNoNode;
}

Share::Share(const SearchParts& parts, const SearchRequest& request, ShareOrder order,
             bool is_in_block, Now now)
    : parts_(parts),
      request_(request),
      order_(std::move(order)),
      has_peers_to_mind_(parts.member.has_peers() && !is_in_block),
      began_(now),
      waits_since_us_(now.monotonic_us) {}

std::optional<ShareAnswer> Share::Step(Budget& budget, Now now) {
  NamedIndex* const named = parts_.indexer.Find(order_.index, order_.version);
  if (const std::string why = WhyNot(named); !why.empty()) return RefusalOfShare(why);
  if (phase_ == Phase::kAwaitsLease) {
    const cluster::PartitionSet readable = Readable(now);
    if (readable != order_.partitions) {
      AskForTerms(order_.partitions & ~readable, now);
      if (now.monotonic_us < waits_since_us_ + parts_.member.node().peers().probe_step_us())
        return std::nullopt;
      if (readable.none()) return RefusalOfShare(kNoCurrentOwner);
    }
    Admit(*named, readable);
  }
  if (phase_ == Phase::kAwaitsIntents) {
    if (auto refusal = AwaitIntents(now)) return refusal;
  }
  if (phase_ == Phase::kCatchesUp &&
      (IsPlanted(Mutation::kSearchesStaleIndex) ||
       named->index.CatchUp(marks_, began_.unix_ms(), parts_.indexer.reader(), budget))) {
    run_.emplace(named->index, request_, answer_.served, parts_.indexer.reader());
    phase_ = Phase::kRuns;
  }
  if (phase_ == Phase::kRuns) {
    if (auto failure = Run(budget, now)) return failure;
  }
  return phase_ == Phase::kAwaitsRelease ? AwaitRelease(now) : std::nullopt;
}

Share::Upsets Share::CountUpsets() const {
  if (!has_peers_to_mind_) return {.failed_commits = parts_.indexer.failed_commits()};
  return {parts_.indexer.failed_commits(), parts_.replica.vnodes().losses(),
          parts_.member.node().statistics().writes_taken_back};
}

// Keys get other tags only after each member has paused them. So no key has moved while all owners
// have rested in one epoch.
std::string Share::WhyNot(const NamedIndex* named) const {
  if (named == nullptr) return std::string(kOtherDefinition);
  if (!named->is_built() && !IsPlanted(Mutation::kSearchesUnbuiltIndex))
    return fmt::format("{}, and {:.0f} % are done", kIndexIsBuilt,
                       std::floor(100 * named->share_built()));
  const cluster::Tagging& tagging = parts_.member.tagging();
  if ((tagging.has_pause() || tagging.epoch != order_.tagging_epoch) &&
      !IsPlanted(Mutation::kSearchesWhileKeysMove))
    return "TRYAGAIN keys are getting other tags; see CLUSTER PLAN";
  if (phase_ == Phase::kAwaitsLease) return {};
  if (named != named_ || upsets_ != CountUpsets())
    return "TRYAGAIN writes were taken back during the search";
  if (!has_peers_to_mind_ || IsPlanted(Mutation::kSearchesAnyEpoch)) return {};
  const cluster::Ring& ring = parts_.member.node().ring();
  const auto has_moved = [&](cluster::Partition each) { return ring.EpochOf(each) > ring_epoch_; };
  if (parts_.member.node().in_cluster() &&
      (ring.epoch() == ring_epoch_ ||
       std::ranges::none_of(cluster::ListOf(answer_.served), has_moved)))
    return {};
  return "TRYAGAIN partitions have moved during the search";
}

cluster::PartitionSet Share::Readable(Now now) {
  if (!has_peers_to_mind_) return order_.partitions;
  cluster::Node& node = parts_.member.node();
  if (!node.in_cluster() || parts_.member.keeps_out()) return {};
  if (order_.is_exact && !parts_.replica.is_alone() && !IsPlanted(Mutation::kSearchesWithoutLease))
    return node.teams().Readable(order_.partitions, began_.monotonic_us, now.monotonic_us);
  cluster::PartitionSet readable;
  for (const cluster::Partition each : cluster::ListOf(order_.partitions)) {
    readable[each] = parts_.replica.Owns(each) && parts_.replica.IsComplete(each) &&
                     std::ranges::contains(node.ring().OwnersOf(each), node.self());
  }
  return readable;
}

// A lease belongs to a term, and a team that nobody writes to may have none.
void Share::AskForTerms(const cluster::PartitionSet& partitions, Now now) {
  constexpr int64_t kAskEveryUs = 5'000;
  if (!order_.is_exact || now.monotonic_us < next_ask_us_) return;
  next_ask_us_ = now.monotonic_us + kAskEveryUs;
  for (const cluster::Team& team : parts_.member.node().ring().teams().all()) {
    const std::vector<cluster::Partition> lacking = cluster::ListOf(team.partitions & partitions);
    if (lacking.empty()) continue;
    const cluster::NodeId holder = AwaitTermIfChosen(parts_.member, lacking[0], now);
    SendSearchMessage(parts_.member, holder, WantTerm{lacking[0]});
  }
}

// A spanning block may have its reply while its intents are still here.
void Share::Admit(NamedIndex& named, const cluster::PartitionSet& served) {
  named_ = &named;
  answer_.served = served;
  upsets_ = CountUpsets();
  phase_ = Phase::kAwaitsIntents;
  if (!has_peers_to_mind_) return;
  ring_epoch_ = parts_.member.node().ring().epoch();
  const cluster::BlockRecords& records = parts_.replica.block_records();
  if (!records.has_intents() || IsPlanted(Mutation::kSearchesPastIntent)) return;
  for (const auto& [name, listed] : records.all()) {
    const cluster::KeyRef& ref = listed.name.ref;
    const bool is_of_index = cluster::IsBlockRecord(ref.key)
                                 ? cluster::FlushedBy(ref.key)[0]
                                 : named.index.definition().Covers(cluster::ClientNameOf(ref.key));
    if (listed.name.kind == cluster::BlockRecordName::Kind::kIntent &&
        records.IsInScope(listed.name.scope) && ref.database == 0 && is_of_index &&
        served[cluster::PartitionOfKey(ref.key)])
      intents_.push_back(name);
  }
}

std::optional<ShareAnswer> Share::AwaitIntents(Now now) {
  std::erase_if(intents_, [this](const std::string& name) {
    return !parts_.replica.block_records().all().contains(name);
  });
  if (!intents_.empty()) {
    if (!HasWaitedTooLong(now)) return std::nullopt;
    return RefusalOfShare("TRYAGAIN a transaction or flush of some documents has not ended yet");
  }
  marks_ = named_->index.marks();
  phase_ = Phase::kCatchesUp;
  return std::nullopt;
}

std::optional<ShareAnswer> Share::Run(Budget& budget, Now now) {
  DocumentReader& reader = parts_.indexer.reader();
  reader.TakeDamage();  // that of keys which were only indexed
  const bool has_ended = run_->Step(budget);
  std::optional<std::string> damaged = reader.TakeDamage();
  if (const std::string* const key = named_->index.FindDamagedIn(answer_.served)) damaged = *key;
  if (damaged) {
    return ShareAnswer{
        .kind = has_peers_to_mind_ ? TellShare::Kind::kRefused : TellShare::Kind::kFailed,
        .why = "ERR the key " + Quoted(cluster::ClientNameOf(*damaged)) +
               " may be a document, and its record is damaged; write it anew or delete it"};
  }
  if (!has_ended) return std::nullopt;
  OrError<SearchResult> result = run_->TakeResult();
  run_.reset();
  if (!result)
    return ShareAnswer{.kind = TellShare::Kind::kFailed, .why = std::move(result.error())};
  answer_.kind = TellShare::Kind::kServed;
  answer_.result = *std::move(result);
  const bool may_show_entries = order_.is_exact || !parts_.replica.open_keys().empty();
  if (has_peers_to_mind_ && may_show_entries && !IsPlanted(Mutation::kSearchesOpenKeys))
    shown_ = parts_.member.node().teams().UnreleasedIn(answer_.served);
  waits_since_us_ = now.monotonic_us;
  phase_ = Phase::kAwaitsRelease;
  return std::nullopt;
}

std::optional<ShareAnswer> Share::AwaitRelease(Now now) {
  std::erase_if(shown_, [&](const cluster::ShownEntry& entry) {
    return parts_.member.node().teams().AwaitRelease(entry, now.monotonic_us);
  });
  if (shown_.empty()) return std::move(answer_);
  return HasWaitedTooLong(now) ? std::optional(RefusalOfShare(kNoCurrentOwner)) : std::nullopt;
}

bool Share::HasWaitedTooLong(Now now) const {
  return now.monotonic_us > waits_since_us_ + parts_.config.dyn_rpc_timeout * 1000;
}

}  // namespace cartwheel::server
