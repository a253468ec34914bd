#include "server/search/search_run.h"

#include <algorithm>
#include <array>
#include <utility>

#include "server/search/search_limits.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

const VectorField* NearestFieldOf(const SearchIndex& index, const Query& query) {
  return query.nearest ? &index.contents().VectorsOf(query.vectors[query.nearest->vector].field)
                       : nullptr;
}

size_t WidthOfWalk(const SearchIndex& index, const Query& query) {
  const FieldId field = query.vectors[query.nearest->vector].field;
  const size_t ef = query.nearest->ef != 0 ? query.nearest->ef
                                           : index.definition().fields[field].vector.ef_runtime;
  return std::max(ef, query.nearest->count) *
         (index.contents().VectorsOf(field).vectors().has_several() ? 2 : 1);
}

}  // namespace

SearchRun::SearchRun(SearchIndex& index, const SearchRequest& request,
                     const cluster::PartitionSet& partitions, DocumentReader& reader)
    : index_(index),
      request_(request),
      partitions_(partitions),
      reader_(reader),
      nearest_in_(NearestFieldOf(index, request.query)),
      is_exact_(nearest_in_ == nullptr || nearest_in_->graph() == nullptr ||
                request.query.nearest->scans),
      skipped_(request.ranking && partitions.all() ? request.ranking->offset : 0) {}

SearchRun::~SearchRun() {
  index_.EndSearch(began_at_);
}

bool SearchRun::Step(Budget& budget) {
  if (request_.setting.kind == SearchKind::kInfo) return true;
  if (!matcher_.Prepare(budget)) return false;
  while (phase_ != Phase::kEnded && !budget.is_spent()) {
    switch (phase_) {
      case Phase::kBegins: Begin(/*may_walk=*/true); break;
      case Phase::kScansUnlinked: ScanUnlinked(budget); break;
      case Phase::kWalks: Walk(budget); break;
      case Phase::kScans: Scan(budget); break;
      case Phase::kSorts: phase_ = hits_->Sort(budget) ? Phase::kLoads : phase_; break;
      case Phase::kLoads: Load(budget); break;
      case Phase::kAggregates:
        phase_ = aggregation_->Finish(budget) ? Phase::kEnded : phase_;
        break;
      case Phase::kEnded: break;
    }
    if (!aggregation_->error().empty() || (hits_ && hits_->memory_bytes() > kMostSearchBytes))
      phase_ = Phase::kEnded;
  }
  return phase_ == Phase::kEnded;
}

OrError<SearchResult> SearchRun::TakeResult() {
  if (request_.setting.kind == SearchKind::kInfo)
    return SearchResult{.total = index_.CountIn(partitions_),
                        .unfit = index_.CountUnfitIn(partitions_)};
  storage::Check(phase_ == Phase::kEnded, "the run has ended");
  if (!aggregation_->error().empty()) return std::unexpected(aggregation_->error());
  if (hits_ && hits_->memory_bytes() > kMostSearchBytes)
    return std::unexpected(std::string(kTooLargeSearch));
  aggregation_->Count(total_, 0);
  return SearchResult{
      .total = aggregation_->total(), .skipped = skipped_, .rows = std::move(aggregation_->rows())};
}

// Some more hits are kept than are wanted, since some may turn out worse. If they do not suffice,
// the search begins again and keeps many more. Ranked rows are in order, and need no step here.
void SearchRun::Begin(bool may_walk) {
  constexpr size_t kSpareHits = 8;
  constexpr size_t kSpareBounds = 128;
  aggregation_.emplace(request_.ranking ? std::span<const SearchStep>() : request_.steps,
                       request_.columns.size(), Aggregation::Role::kOwner);
  total_ = taken_ = scanned_until_ = 0;
  unfetched_ = SIZE_MAX;
  candidates_.clear();
  matches_.clear();
  next_candidate_ = next_match_ = 0;
  walk_.reset();
  offered_.clear();
  has_walked_ = may_walk && WalkIsQuicker();
  phase_ = has_walked_ ? Phase::kScansUnlinked : Phase::kScans;
  if (has_walked_) generation_ = nearest_in_->graph()->generation();
  if (!request_.ranking) return;
  const size_t wanted = request_.ranking->offset + request_.ranking->count;
  kept_ = std::max(kept_, nearest_in_ == nullptr || !is_exact_ ? wanted + wanted / 8 + kSpareHits
                                                               : 2 * wanted + kSpareBounds);
  hits_.emplace(index_, request_.ranking->is_descending, kept_);
}

// A walk looks at some ten vectors for each one that may be a result, and passes those that may
// not.
bool SearchRun::WalkIsQuicker() const {
  constexpr double kLooksForResult = 8;
  const VectorGraph* const graph = nearest_in_ == nullptr ? nullptr : nearest_in_->graph();
  if (is_exact_ || !graph->is_whole() || request_.ranking->count == 0) return false;
  const auto all = static_cast<double>(index_.size());
  const double matches = static_cast<double>(matcher_.estimate()) *
                         static_cast<double>(index_.CountIn(partitions_)) / std::max(all, 1.0);
  const auto width = static_cast<double>(WidthOfWalk(index_, request_.query));
  return (matches - static_cast<double>(graph->unlinked().size())) * matches >
         kLooksForResult * width * all;
}

bool SearchRun::IsInPartitions(DocumentId document) const {
  return index_.IsLiveIn(document, partitions_);
}

bool SearchRun::MayBeResult(DocumentId document, Budget& budget) {
  return IsInPartitions(document) &&
         (nearest_in_ == nullptr || nearest_in_->vectors().FirstOf(document) != kNoVector) &&
         matcher_.Matches(document, budget);
}

// ---- a scan of the candidates

void SearchRun::Scan(Budget& budget) {
  if (next_match_ < matches_.size()) {
    nearest_in_ != nullptr ? OfferNearest(budget) : OfferMatches(budget);
  } else if (next_candidate_ < candidates_.size()) {
    JudgeNextCandidates(budget);
  } else if (scanned_until_ < index_.end()) {
    scanned_until_ = matcher_.FindCandidates(scanned_until_, candidates_, budget);
    next_candidate_ = 0;
    listed_at_ = index_.now();
  } else {
    phase_ = hits_ ? Phase::kSorts : Phase::kAggregates;
  }
}

void SearchRun::JudgeNextCandidates(Budget& budget) {
  const size_t count =
      std::min<size_t>(matcher_.is_slow() ? 32 : 2048, candidates_.size() - next_candidate_);
  matches_.assign_range(std::span(candidates_).subspan(next_candidate_, count));
  next_candidate_ += count;
  if (listed_at_ != index_.now() || !index_.AreAllIn(partitions_))
    std::erase_if(matches_, [this](DocumentId it) { return !IsInPartitions(it); });
  if (nearest_in_ != nullptr)
    std::erase_if(matches_, [this](DocumentId it) {
      return nearest_in_->vectors().FirstOf(it) == kNoVector;
    });
  budget.Spend(2 * count);
  matcher_.KeepMatches(matches_, budget);
  matched_at_ = index_.now();
  total_ += matches_.size();
  next_match_ = request_.ranking && request_.ranking->count == 0 ? matches_.size() : 0;
}

void SearchRun::OfferMatches(Budget& budget) {
  const SearchColumn column = hits_ ? request_.columns[request_.ranking->column] : SearchColumn();
  if (column.source == SearchColumn::Source::kSortKey &&
      index_.definition().fields[column.of].type == IndexField::Type::kNumeric)
    return OfferNumbers(index_.contents().NumbersOf(static_cast<FieldId>(column.of)), budget);
  while (next_match_ < matches_.size() && !budget.is_spent()) {
    const DocumentId document = matches_[next_match_++];
    budget.Spend(5);
    if (hits_) {
      Hit hit = HitOf(document, budget);
      hit.judged_at = matched_at_;
      hits_->Offer(std::move(hit), budget);
    } else if (StillMatches(document, matched_at_, budget)) {
      aggregation_->Add(maker_.RowOf(document, {}, budget), budget);
    }
  }
}

std::span<DocumentId> SearchRun::TakeMatches(size_t most) {
  const size_t count = std::min(most, matches_.size() - next_match_);
  return std::span(matches_).subspan(std::exchange(next_match_, next_match_ + count), count);
}

void SearchRun::OfferNumbers(const NumberColumn& column, Budget& budget) {
  std::array<double, 128> numbers;
  std::span<DocumentId> documents = TakeMatches(numbers.size());
  budget.Spend(5 * documents.size());
  if (const std::optional<NumberRange> wanted = hits_->WantedRanks())
    documents = documents.first(column.KeepWithFirstIn(*wanted, documents));
  column.values().Gather(documents, numbers.data());
  for (size_t i = 0; i < documents.size(); ++i) {
    if (hits_->Wants(numbers[i]))
      hits_->Offer({Rank(numbers[i]), documents[i], true, matched_at_}, budget);
  }
}

// All estimates come first, so that no branch on one of them holds up the fetching of rows.
void SearchRun::OfferNearest(Budget& budget) {
  constexpr size_t kRowsAhead = 3;
  constexpr size_t kAtOnce = 64;
  const VectorProbe& probe = matcher_.ProbeOf(request_.query.nearest->vector);
  const VectorCodes& codes = nearest_in_->codes();
  const std::span<const DocumentId> documents = TakeMatches(kAtOnce);
  std::array<VectorId, kAtOnce> ids;
  std::array<float, kAtOnce> estimates;
  nearest_in_->vectors().Gather(documents, ids.data());
  for (size_t i = 0, fetched = 0; i < documents.size(); ++i) {
    for (; fetched < std::min(i + kRowsAhead + 1, documents.size()); ++fetched) {
      if (ids[fetched] != kNoVector) codes.Prefetch(ids[fetched]);
    }
    if (ids[i] != kNoVector) estimates[i] = codes.Estimate(probe, ids[i]);
  }
  budget.Spend(documents.size() * codes.estimate_ns());
  for (size_t i = 0; i < documents.size(); ++i) {
    const double least = ids[i] == kNoVector
                             ? INFINITY
                             : LeastDistanceOf(documents[i], probe, {estimates[i], ids[i]});
    if (hits_->Wants(least)) hits_->Offer({Rank(least), documents[i], false, matched_at_}, budget);
  }
}

double SearchRun::LeastDistanceOf(DocumentId document, const VectorProbe& probe,
                                  NearVector one) const {
  if (nearest_in_->vectors().has_several()) return nearest_in_->BoundsOf(probe, document).least;
  const VectorCodes& codes = nearest_in_->codes();
  return (is_exact_ ? codes.CertainBounds(probe, one.id, one.estimate)
                    : codes.LikelyBounds(probe, one.id, one.estimate))
      .least;
}

Hit SearchRun::HitOf(DocumentId document, Budget& budget) {
  return {Rank(maker_.ValueOf(document, request_.columns[request_.ranking->column], budget)),
          document, true, index_.now()};
}

// ---- a walk through the graph. The unlinked vectors come first, since each may be linked
// meanwhile.

void SearchRun::ScanUnlinked(Budget& budget) {
  constexpr VectorId kAtOnce = 1024;
  const VectorGraph& graph = *nearest_in_->graph();
  if (graph.generation() != generation_) return Begin(/*may_walk=*/false);
  const VectorProbe& probe = matcher_.ProbeOf(request_.query.nearest->vector);
  if (graph.unlinked().empty() || scanned_until_ >= nearest_in_->end()) {
    walk_.emplace(graph, probe, WidthOfWalk(index_, request_.query));
    phase_ = Phase::kWalks;
    return;
  }
  const VectorId begin = std::max(scanned_until_, graph.unlinked().First());
  scanned_until_ = graph.unlinked().size() <= kAtOnce ? kNoVector : begin + kAtOnce;
  candidates_.clear();
  graph.unlinked().AppendTo(candidates_, {begin, scanned_until_});
  const VectorCodes& codes = nearest_in_->codes();
  budget.Spend(500 + candidates_.size() * codes.estimate_ns());
  for (size_t i = 0; i < candidates_.size(); ++i) {
    codes.Prefetch(candidates_[std::min(i + 2, candidates_.size() - 1)]);
    if (MayBeResult(codes.DocumentOf(candidates_[i]), budget))
      OfferVector({codes.Estimate(probe, candidates_[i]), candidates_[i]}, index_.now(), budget);
  }
}

// A walk that has cost as much as a scan would gives way to that. So does one that finds too few.
void SearchRun::Walk(Budget& budget) {
  if (nearest_in_->graph()->generation() != generation_ || walk_->visited() > matcher_.estimate())
    return Begin(/*may_walk=*/false);
  const bool takes_all =
      request_.query.root.kind == QueryNode::Kind::kAll && index_.AreAllIn(partitions_);
  const auto filter = [&](DocumentId it) {
    return IsInPartitions(it) && matcher_.Matches(it, budget);
  };
  if (!walk_->Step(takes_all ? GraphWalk::Filter() : std::cref(filter), budget)) return;
  std::sort(walk_->results().begin(), walk_->results().end());
  for (const NearVector near : walk_->results()) OfferVector(near, began_at_, budget);
  walk_.reset();
  total_ = request_.query.nearest->count;
  offered_.size() < total_ ? Begin(/*may_walk=*/false) : void(phase_ = Phase::kSorts);
}

void SearchRun::OfferVector(NearVector near, IndexTime judged_at, Budget& budget) {
  const VectorCodes& codes = nearest_in_->codes();
  const DocumentId document = codes.DocumentOf(near.id);
  if (document == kNoDocument) return;
  const VectorProbe& probe = matcher_.ProbeOf(request_.query.nearest->vector);
  const double least = LeastDistanceOf(document, probe, near);
  const bool is_wanted = hits_->Wants(least);
  if ((is_wanted || offered_.size() < request_.query.nearest->count) &&
      offered_.insert(document).second && is_wanted)
    hits_->Offer({Rank(least), document, false, judged_at}, budget);
}

// ---- rows

bool SearchRun::StillMatches(DocumentId document, IndexTime judged_at, Budget& budget) {
  index_.RefreshIfStale(document, reader_, budget);
  matcher_.Prepare(budget);
  if (index_.ChangedAt(document) <= judged_at || MayBeResult(document, budget)) return true;
  total_ -= has_walked_ ? 0 : 1;
  return false;
}

void SearchRun::PrefetchHits() {
  constexpr size_t kAtOnce = 16;
  const std::span<const Hit> untaken = hits_->untaken();
  const size_t count = std::min(
      {untaken.size(), kAtOnce, request_.ranking->offset + request_.ranking->count - taken_});
  unfetched_ = untaken.size() - count;
  for (const Hit& hit : untaken.first(count)) index_.Prefetch(hit.document);
  if (nearest_in_ == nullptr && (taken_ + count <= skipped_ || !request_.hit.has_fields)) return;
  std::array<cluster::KeyRef, kAtOnce> keys;
  for (size_t i = 0; i < count; ++i) keys[i] = {0, index_.StoredNameOf(untaken[i].document)};
  reader_.Prefetch(std::span(keys).first(count));
}

void SearchRun::Load(Budget& budget) {
  constexpr size_t kTimesMoreHits = 8;
  if (taken_ == request_.ranking->offset + request_.ranking->count)
    return void(phase_ = Phase::kAggregates);
  if (hits_->untaken().size() <= unfetched_) PrefetchHits();
  std::optional<Hit> hit = hits_->TakeBest();
  if (!hit && (hits_->has_dropped() || has_walked_)) {
    kept_ *= kTimesMoreHits;
    return Begin(/*may_walk=*/!has_walked_ || hits_->has_dropped());
  }
  if (!hit) return void(phase_ = Phase::kAggregates);
  const DocumentId document = hit->document;
  budget.Spend(100);
  if (!StillMatches(document, hit->judged_at, budget)) return;
  if (!hit->is_exact || index_.ChangedAt(document) > hit->judged_at) {
    hit = HitOf(document, budget);
    if (!hits_->IsBest(*hit)) return hits_->PutBack(*std::move(hit));
  }
  if (++taken_ > skipped_)
    aggregation_->Add(maker_.RowOf(document, hit->rank.value(), budget), budget);
}

}  // namespace cartwheel::server
