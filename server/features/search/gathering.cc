#include "server/features/search/gathering.h"

#include <algorithm>
#include <utility>

#include "server/peers/node_driver.h"
#include "server/search/argument_reader.h"
#include "server/search/search_limits.h"
#include "storage/mutation.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kNoOwnerAnswers =
    "CLUSTERDOWN too few owners of some keys answer, and a search needs all keys; see CLUSTER INFO";

}  // namespace

Gathering::Gathering(const SearchParts& parts, const NamedIndex& named, Args words,
                     const Options& options, Now now)
    : parts_(parts),
      options_(options),
      index_(named.name),
      words_(JoinWords(words)),
      began_us_(now.monotonic_us) {
  Begin(named, words);
}

Gathering::~Gathering() {  // NOLINT(bugprone-exception-escape): only if memory runs out
  Cancel();
}

void Gathering::Cancel() {
  for (const auto& [share, asked] : std::exchange(asked_, {})) {
    if (asked.own == nullptr)
      SendSearchMessage(parts_.member, asked.node, CancelSearch{options_.id});
  }
}

void Gathering::Begin(const NamedIndex& named, Args words) {
  Cancel();
  aggregation_.reset();
  OrError<SearchRequest> request =
      SearchRequest::Parse(words, named.index.definition(), options_.setting);
  if (!request) return void(error_ = std::move(request.error()));
  request_ = *std::move(request);
  aggregation_.emplace(request_->steps, request_->columns.size(), Aggregation::Role::kGateway);
  version_ = named.version;
  tagging_epoch_ = parts_.member.tagging().epoch;
  failed_commits_ = parts_.indexer.failed_commits();
  unasked_.set();
  unmerged_.clear();
  total_ = unfit_ = 0;
}

void Gathering::BeginAgainIfOutdated() {
  const NamedIndex* const named = parts_.indexer.Find(index_);
  const bool has_all_shares = unasked_.none() && asked_.empty();
  if (named == nullptr) {
    error_ = Cited(index_) + ": no such index";
  } else if (named->version != version_ || failed_commits_ != parts_.indexer.failed_commits() ||
             (!has_all_shares && tagging_epoch_ != parts_.member.tagging().epoch &&
              !IsPlanted(Mutation::kSearchesWhileKeysMove))) {
    Begin(*named, SplitWords(words_));
  }
}

bool Gathering::Step(Budget& budget, Now now) {
  if (error_.empty()) BeginAgainIfOutdated();
  if (error_.empty()) Ask(now);
  if (error_.empty()) WatchOwners(budget, now);
  if (error_.empty() && Merge(budget)) return true;
  if (error_.empty()) GiveUpIfDue(now);
  return !error_.empty();
}

bool Gathering::waits() const {
  if (!error_.empty() || !unmerged_.empty()) return false;
  if (unasked_.any() ? ask_again_us_ == 0 : asked_.empty()) return false;
  return std::ranges::all_of(
      asked_, [](const auto& it) { return it.second.own == nullptr || it.second.own->waits(); });
}

// ---- shares

void Gathering::Ask(Now now) {
  constexpr int64_t kAskAgainAfterUs = 2'000;
  if (unasked_.none() || now.monotonic_us < ask_again_us_) return;
  if (std::exchange(ask_again_us_, 0) != 0) refused_.clear();
  Member& member = parts_.member;
  PartitionsByNode owners;
  if (member.has_peers() && !options_.is_in_block) {
    owners = ChooseOwners(member.node(), unasked_, refused_, options_.is_exact);
  } else if (refused_.empty()) {
    owners[member.self()] = unasked_;
  }
  for (const auto& [node, partitions] : owners) {
    ShareOrder order{index_, version_, partitions, options_.is_exact, tagging_epoch_};
    Asked asked{node, partitions, now.monotonic_us};
    if (node == member.self()) {
      asked.own =
          std::make_unique<Share>(parts_, *request_, std::move(order), options_.is_in_block, now);
    } else if (!SendSearchMessage(member, node,
                                  AskShare{options_.id, next_share_, std::move(order),
                                           options_.setting, words_})) {
      continue;
    }
    asked_.emplace(next_share_++, std::move(asked));
    unasked_ &= ~partitions;
  }
  if (unasked_.none()) return;
  if (refused_.empty()) last_refusal_ = kNoOwnerAnswers;
  ask_again_us_ =
      now.monotonic_us + std::max(kAskAgainAfterUs, (now.monotonic_us - began_us_) / 32);
}

void Gathering::WatchOwners(Budget& budget, Now now) {
  for (auto next = asked_.begin(); next != asked_.end() && error_.empty();) {
    auto& [share, asked] = *next++;
    if (asked.own != nullptr) {
      if (auto answer = asked.own->Step(budget, now)) Take(share, *std::move(answer));
    } else if (cluster::Peers& peers = parts_.member.node().peers(); peers.IsHealthy(asked.node)) {
      peers.Probe(asked.node, asked.since_us, now.monotonic_us);
    } else {
      Take(share, {.why = std::string(kNoOwnerAnswers)});
    }
  }
}

void Gathering::PeerDown(cluster::NodeId peer) {
  for (auto next = asked_.begin(); next != asked_.end();) {
    const auto& [share, asked] = *next++;
    if (asked.node == peer) Take(share, {.why = std::string(kNoOwnerAnswers)});
  }
}

void Gathering::On(cluster::NodeId from, const TellShare& piece) {
  const auto found = asked_.find(piece.share);
  if (found == asked_.end() || found->second.node != from) return;
  RowQueue& rows = found->second.rows;
  cluster::ByteReader in(piece.rows);
  while (!in.empty()) {
    const SearchValue row = SearchValue::Decode(in);
    in.Require(row.list() != nullptr && row.list()->size() == request_->columns.size());
    if (in.ok()) rows.Push(*row.list());
  }
  if (!in.ok()) error_ = "ERR a node has sent rows that do not fit the search";
  if (rows.memory_bytes() > kMostSearchBytes) error_ = kTooLargeSearch;
  if (piece.kind != TellShare::Kind::kMoreFollows)
    Take(piece.share, {piece.kind,
                       piece.why,
                       piece.served,
                       {piece.total, piece.skipped, piece.unfit, std::move(rows)}});
}

void Gathering::Take(uint64_t share, ShareAnswer answer) {
  const Asked asked = std::move(asked_.extract(share).mapped());
  if (answer.kind == TellShare::Kind::kFailed)
    return void(error_ = answer.why.empty() ? "ERR" : answer.why);
  const cluster::PartitionSet rest = asked.partitions & ~answer.served;
  if (rest.any()) refused_[asked.node] |= rest;
  unasked_ |= rest;
  if (answer.kind == TellShare::Kind::kRefused) return void(last_refusal_ = std::move(answer.why));
  total_ += answer.result.total;
  unfit_ += answer.result.unfit;
  aggregation_->Count(0, answer.result.skipped);
  unmerged_.push_back(std::move(answer.result.rows));
}

// A search that has waited for owners all the time says why. Otherwise its time has run out.
void Gathering::GiveUpIfDue(Now now) {
  const int64_t lasted_us = now.monotonic_us - began_us_;
  const auto timeout_us =
      1000 * static_cast<int64_t>(request_->timeout_ms.value_or(parts_.config.search_timeout));
  const bool is_late = timeout_us != 0 && lasted_us >= timeout_us;
  const std::string_view why = last_refusal_.empty() ? kNoOwnerAnswers : last_refusal_;
  if (ask_again_us_ == 0 || unasked_.none()) {
    const bool has_no_shares =
        !last_refusal_.empty() && (unasked_.any() || !asked_.empty()) && waits();
    if (is_late) error_ = has_no_shares ? why : "Timeout limit was reached";
    return;
  }
  if (is_late || lasted_us >= options_.patience_us) error_ = why;
  if (!parts_.member.has_peers() || why.starts_with("TRYAGAIN")) return;
  const cluster::WaysToMajority& ways =
      parts_.member.node().ways(parts_.member.node_driver().TimeOf(now));
  const auto is_cut_off = [&](cluster::Partition each) {
    const cluster::Way way = ways.To(each, now.monotonic_us);
    return way.is_cut_off && !way.exists;
  };
  if (std::ranges::any_of(cluster::ListOf(unasked_), is_cut_off)) error_ = kNoOwnerAnswers;
}

// ---- rows

bool Gathering::Merge(Budget& budget) {
  for (; !unmerged_.empty() && aggregation_->error().empty(); unmerged_.pop_front()) {
    while (!unmerged_.front().empty()) {
      if (budget.is_spent()) return false;
      aggregation_->Add(unmerged_.front().Pop(), budget);
    }
  }
  const bool has_all_shares = unasked_.none() && asked_.empty();
  if (has_all_shares) {
    const std::optional<NearestClause>& nearest = request_->query.nearest;
    aggregation_->Count(std::min(std::exchange(total_, 0), nearest ? nearest->count : UINT64_MAX),
                        0);
  }
  const bool has_ended = has_all_shares && aggregation_->Finish(budget);
  error_ = aggregation_->error();
  return has_ended;
}

}  // namespace cartwheel::server
