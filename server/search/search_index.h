// One index of this node's replica: which keys are its documents, and which of them are *stale*.
//
// A key is stale from its change, or from its expiry, until a slice has read it again. For a key
// that is not stale, the index has what the replica shows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/base/slot.h"
#include "server/search/index_contents.h"

namespace cartwheel::server {

class SearchIndex {
 public:
  explicit SearchIndex(IndexDefinition definition);
  SearchIndex(const SearchIndex&) = delete;
  SearchIndex& operator=(const SearchIndex&) = delete;

  const IndexDefinition& definition() const { return definition_; }
  const IndexContents& contents() const { return contents_; }

  // ---- documents. A number may also be that of a key which is none, or be free.

  DocumentId end() const { return keys_.end(); }
  size_t size() const { return size_; }
  const std::string& StoredNameOf(DocumentId document) const { return keys_.NameOf(document); }
  std::string_view KeyOf(DocumentId document) const;
  bool IsLive(DocumentId document) const { return live_in_.Get(document) != kNotLive; }
  bool IsLiveIn(DocumentId document, const cluster::PartitionSet& partitions) const {
    return IsLive(document) && partitions[live_in_[document]];
  }
  bool AreAllIn(const cluster::PartitionSet& partitions) const {
    return (occupied_ & ~partitions).none();
  }
  void Prefetch(DocumentId document) const {
    __builtin_prefetch(&documents_[document]);
    __builtin_prefetch(&StoredNameOf(document));
  }
  uint64_t CountIn(const cluster::PartitionSet& partitions) const;
  double ScoreOf(DocumentId document) const { return documents_[document].score; }
  // Returns INT64_MAX if nothing of it expires.
  int64_t DeadlineOf(DocumentId document) const { return documents_[document].deadline_ms; }
  const std::set<std::pair<int64_t, DocumentId>>& by_deadline() const { return by_deadline_; }

  // The keys that are left out because a field is unfit, and the last reason.
  uint64_t CountUnfitIn(const cluster::PartitionSet& partitions) const;
  const std::pair<std::string, std::string>& last_unfit() const { return last_unfit_; }
  // Returns the stored name of a key that cannot be read, or nullptr.
  const std::string* FindDamagedIn(const cluster::PartitionSet& partitions) const;

  // ---- following the replica

  // Takes the stored name of a key that the definition covers.
  void MarkStale(std::string_view key);
  size_t stale() const { return stale_.size(); }
  // How many keys have been marked so far.
  uint64_t marks() const { return marks_; }
  // Reads the keys of so many marks again, and those that have expired by `expired_ms`. Returns
  // false if the budget has not sufficed.
  bool CatchUp(uint64_t marks, int64_t expired_ms, DocumentReader& reader, Budget& budget);
  void RefreshIfStale(DocumentId document, DocumentReader& reader, Budget& budget);
  void Refresh(DocumentId document, DocumentReader& reader, Budget& budget);

  // Work that no search waits for. The second includes the first.
  void FreeNumbers(Budget& budget);
  void DoUpkeep(Budget& budget);
  // Whether CatchUp or DoUpkeep has something to do.
  bool has_work(int64_t now_ms) const;

  // ---- searches

  IndexTime now() const { return now_; }
  IndexTime ChangedAt(DocumentId document) const { return documents_[document].changed_at; }
  // Until EndSearch, the numbers of the documents and terms that exist stay theirs.
  IndexTime BeginSearch() { return *searches_.insert(searches_.end(), ++now_); }
  void EndSearch(IndexTime began) { searches_.erase(began); }
  bool has_searches() const { return !searches_.empty(); }

  size_t memory_of_documents() const;
  size_t memory_bytes() const;
  // As NameTable::Shrink.
  bool Shrink();

 private:
  static constexpr cluster::Partition kNotLive = cluster::kPartitions;

  struct Document {
    IndexTime changed_at = 0;
    int64_t deadline_ms = INT64_MAX;
    float score = 1;
    bool is_stale = false;
  };

  OrError<bool> ReadFields(DocumentId document, DocumentReader& reader);
  bool PassesFilter(DocumentId document, DocumentReader& reader) const;
  void SetLive(DocumentId document, bool is_live);
  void SetDeadline(DocumentId document, int64_t deadline_ms);
  IndexTime oldest_search() const { return searches_.empty() ? UINT64_MAX : *searches_.begin(); }
  bool FreeOne();

  const IndexDefinition definition_;
  IndexContents contents_{definition_};
  NameTable keys_;
  PagedArray<Document> documents_;
  PagedArray<cluster::Partition> live_in_{kNotLive};
  std::vector<uint32_t> live_by_partition_;
  cluster::PartitionSet occupied_;
  size_t size_ = 0;
  std::set<std::pair<int64_t, DocumentId>> by_deadline_;
  DocumentSet unfit_;
  DocumentSet damaged_;
  std::pair<std::string, std::string> last_unfit_;  // the key, and why

  std::deque<DocumentId> stale_;  // and some that are stale no more
  uint64_t marks_ = 0;
  IndexTime now_ = 1;
  std::set<IndexTime> searches_;
  std::vector<FieldValues> values_;  // scratch, reused
};

}  // namespace cartwheel::server
