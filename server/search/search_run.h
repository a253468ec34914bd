// One search in the index of one owner, in slices. The index changes between them.
//
// Each document is judged once, as it is at that moment. If it has changed when its row is made, it
// is judged again. So each row fits the query as it is shown, no key comes twice, and a document
// that matches all the while is not missed.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "server/search/hits.h"
#include "server/search/row_maker.h"

namespace cartwheel::server {

// What an owner answers.
struct SearchResult {
  uint64_t total = 0;
  uint64_t skipped = 0;  // rows before the first one
  uint64_t unfit = 0;    // for FT.INFO
  RowQueue rows{};
};

class SearchRun {
 public:
  // Searches the documents of these partitions. All references must outlive this object.
  SearchRun(SearchIndex& index, const SearchRequest& request,
            const cluster::PartitionSet& partitions, DocumentReader& reader);
  ~SearchRun();
  SearchRun(const SearchRun&) = delete;
  SearchRun& operator=(const SearchRun&) = delete;

  // Returns true when it has ended. The reader must have begun its slice with the same budget, and
  // all keys that have changed must be marked as stale.
  bool Step(Budget& budget);
  // An error is a reply.
  OrError<SearchResult> TakeResult();

 private:
  enum class Phase : uint8_t {
    kBegins,
    kScansUnlinked,
    kWalks,
    kScans,
    kSorts,
    kLoads,
    kAggregates,
    kEnded
  };

  void Begin(bool may_walk);
  bool WalkIsQuicker() const;
  bool IsInPartitions(DocumentId document) const;
  bool MayBeResult(DocumentId document, Budget& budget);

  void Scan(Budget& budget);
  void JudgeNextCandidates(Budget& budget);
  void OfferMatches(Budget& budget);
  std::span<DocumentId> TakeMatches(size_t most);
  void OfferNumbers(const NumberColumn& column, Budget& budget);
  void OfferNearest(Budget& budget);
  double LeastDistanceOf(DocumentId document, const VectorProbe& probe, NearVector one) const;
  Hit HitOf(DocumentId document, Budget& budget);

  void ScanUnlinked(Budget& budget);
  void Walk(Budget& budget);
  void OfferVector(NearVector near, IndexTime judged_at, Budget& budget);

  void PrefetchHits();
  void Load(Budget& budget);
  bool StillMatches(DocumentId document, IndexTime judged_at, Budget& budget);

  SearchIndex& index_;
  const IndexTime began_at_ = index_.BeginSearch();
  const SearchRequest& request_;
  const cluster::PartitionSet partitions_;
  DocumentReader& reader_;
  Matcher matcher_{index_, request_.query, reader_};
  RowMaker maker_{index_, request_, matcher_, reader_};
  const VectorField* const nearest_in_;  // nullptr without KNN
  const bool is_exact_;                  // otherwise a near vector may be missed
  const uint64_t skipped_;

  Phase phase_ = Phase::kBegins;
  size_t kept_ = 0;  // how many hits the next attempt keeps
  std::optional<Aggregation> aggregation_;
  std::optional<Hits> hits_;
  uint64_t total_ = 0;
  uint64_t taken_ = 0;  // hits that have become rows, or were skipped

  size_t unfetched_ = 0;  // so many of the last hits are not prefetched

  DocumentId scanned_until_ = 0;  // or a VectorId
  Matcher::Documents candidates_;
  size_t next_candidate_ = 0;
  IndexTime listed_at_ = 0;
  Matcher::Documents matches_;
  size_t next_match_ = 0;
  IndexTime matched_at_ = 0;

  bool has_walked_ = false;
  uint64_t generation_ = 0;  // of the graph
  std::optional<GraphWalk> walk_;
  boost::unordered_flat_set<DocumentId> offered_;
};

}  // namespace cartwheel::server
