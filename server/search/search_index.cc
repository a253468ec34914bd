#include "server/search/search_index.h"

#include <algorithm>

#include "cluster/base/stored_name.h"
#include "server/search/vector_bytes.h"
#include "storage/mutation.h"

namespace cartwheel::server {

SearchIndex::SearchIndex(IndexDefinition definition)
    : definition_(std::move(definition)),
      live_by_partition_(cluster::kPartitions),
      values_(definition_.fields.size()) {}

std::string_view SearchIndex::KeyOf(DocumentId document) const {
  return cluster::ClientNameOf(StoredNameOf(document));
}

uint64_t SearchIndex::CountIn(const cluster::PartitionSet& partitions) const {
  if (AreAllIn(partitions)) return size_;
  uint64_t count = 0;
  for (const cluster::Partition each : cluster::ListOf(partitions))
    count += live_by_partition_[each];
  return count;
}

uint64_t SearchIndex::CountUnfitIn(const cluster::PartitionSet& partitions) const {
  if (partitions.all()) return unfit_.size();
  std::vector<DocumentId> unfit;
  unfit_.AppendTo(unfit);
  return static_cast<uint64_t>(std::ranges::count_if(unfit, [&](DocumentId document) {
    return partitions[cluster::PartitionOfKey(StoredNameOf(document))];
  }));
}

const std::string* SearchIndex::FindDamagedIn(const cluster::PartitionSet& partitions) const {
  std::vector<DocumentId> damaged;
  damaged_.AppendTo(damaged);
  for (const DocumentId document : damaged) {
    if (partitions[cluster::PartitionOfKey(StoredNameOf(document))]) return &StoredNameOf(document);
  }
  return nullptr;
}

// ---- following the replica

void SearchIndex::MarkStale(std::string_view key) {
  const DocumentId document = keys_.Use(key).number;
  if (std::exchange(documents_.Reach(document).is_stale, true)) return;
  stale_.push_back(document);
  ++marks_;
}

bool SearchIndex::CatchUp(uint64_t marks, int64_t expired_ms, DocumentReader& reader,
                          Budget& budget) {
  for (; marks_ - stale_.size() < marks; stale_.pop_front()) {
    if (budget.is_spent()) return false;
    if (documents_[stale_.front()].is_stale) Refresh(stale_.front(), reader, budget);
  }
  // The clock may have gone back.
  expired_ms = std::min(expired_ms, reader.now_ms());
  while (!by_deadline_.empty() && by_deadline_.begin()->first < expired_ms) {
    if (budget.is_spent()) return false;
    Refresh(by_deadline_.begin()->second, reader, budget);
  }
  return true;
}

void SearchIndex::RefreshIfStale(DocumentId document, DocumentReader& reader, Budget& budget) {
  if (documents_[document].is_stale || documents_[document].deadline_ms < reader.now_ms())
    Refresh(document, reader, budget);
}

// A key that is no document has a deadline too: a field that keeps it out may expire.
void SearchIndex::Refresh(DocumentId document, DocumentReader& reader, Budget& budget) {
  documents_[document].is_stale = false;
  documents_[document].changed_at = ++now_;
  const auto found = reader.Open(StoredNameOf(document), definition_.is_json);
  const bool is_open = found == DocumentReader::Found::kDocument;
  const OrError<bool> has_fields = is_open ? ReadFields(document, reader) : false;
  const int64_t deadline_ms = is_open ? reader.Deadline() : INT64_MAX;
  const bool is_damaged =
      found == DocumentReader::Found::kDamage || (is_open && reader.HasMetDamage());
  const bool is_live = has_fields.value_or(false) && !is_damaged;
  if (is_live) {
    const SearchValue named = definition_.language_field
                                  ? reader.Show(*definition_.language_field, false)
                                  : SearchValue();
    const auto language = named.text() == nullptr ? std::nullopt : LanguageNamed(*named.text());
    contents_.Set(document, values_, language.value_or(definition_.language), now_, budget);
  } else if (IsLive(document)) {
    contents_.Clear(document, now_, budget);
  }
  SetLive(document, is_live);
  SetDeadline(document, IsPlanted(Mutation::kSearchesExpired) ? INT64_MAX : deadline_ms);
  is_damaged ? damaged_.Add(document) : damaged_.Remove(document);
  has_fields ? unfit_.Remove(document) : unfit_.Add(document);
  if (!has_fields) last_unfit_ = {std::string(KeyOf(document)), has_fields.error()};
  if (!is_live && !is_damaged && has_fields && deadline_ms == INT64_MAX && keys_.IsInUse(document))
    keys_.Release(document, now_);
}

// Returns false if the filter keeps the document out. The error says which field is unfit.
OrError<bool> SearchIndex::ReadFields(DocumentId document, DocumentReader& reader) {
  if (definition_.filter && !PassesFilter(document, reader)) return false;
  for (size_t i = 0; i < values_.size(); ++i) {
    const IndexField& field = definition_.fields[i];
    OrError<> read = reader.Read(field, values_[i]);
    const auto is_finite = [&](std::string_view it) { return IsFiniteVector(field.vector, it); };
    if (read && field.type == IndexField::Type::kVector &&
        !std::ranges::all_of(values_[i].strings, is_finite))
      read = std::unexpected("A vector must have finite numbers");
    if (!read) return std::unexpected(read.error() + " in the field " + field.name);
  }
  const auto score = definition_.score_field
                         ? reader.Show(*definition_.score_field, true).AsNumber()
                         : std::nullopt;
  documents_[document].score =
      static_cast<float>(std::clamp(score.value_or(definition_.score), 0.0, 1e30));
  return true;
}

bool SearchIndex::PassesFilter(DocumentId document, DocumentReader& reader) const {
  SearchRow row;
  for (const std::string& name : definition_.filter->properties) {
    const std::optional<FieldId> id = definition_.FieldNamed(name);
    if (name == "__key") {
      row.emplace_back(std::string(KeyOf(document)));
    } else if (id) {
      row.push_back(reader.Show(definition_.fields[*id].path, true));
    } else {
      row.push_back(definition_.is_json ? SearchValue() : reader.Show({name, false}, true));
    }
  }
  const OrError<SearchValue> value = definition_.filter->expression.Evaluate(row);
  return value && Expression::IsTrue(*value);
}

void SearchIndex::SetLive(DocumentId document, bool is_live) {
  if (IsLive(document) == is_live) return;
  const cluster::Partition partition = cluster::PartitionOfKey(StoredNameOf(document));
  live_in_.Reach(document) = is_live ? partition : kNotLive;
  is_live ? ++live_by_partition_[partition] : --live_by_partition_[partition];
  is_live ? ++size_ : --size_;
  occupied_[partition] = live_by_partition_[partition] > 0;
}

void SearchIndex::SetDeadline(DocumentId document, int64_t deadline_ms) {
  const int64_t before_ms = std::exchange(documents_[document].deadline_ms, deadline_ms);
  if (before_ms == deadline_ms) return;
  if (before_ms != INT64_MAX) by_deadline_.erase({before_ms, document});
  if (deadline_ms != INT64_MAX) by_deadline_.emplace(deadline_ms, document);
}

// ---- upkeep

bool SearchIndex::has_work(int64_t now_ms) const {
  return !stale_.empty() || (!by_deadline_.empty() && by_deadline_.begin()->first < now_ms) ||
         keys_.HasToFree(oldest_search()) || contents_.dictionary().HasToFree(oldest_search()) ||
         contents_.has_work();
}

bool SearchIndex::FreeOne() {
  const std::optional<DocumentId> document = keys_.NextToFree(oldest_search());
  if (document) keys_.Free(*document);
  return document || contents_.dictionary().FreeOne(oldest_search(), now_);
}

void SearchIndex::FreeNumbers(Budget& budget) {
  while (!budget.is_spent() && FreeOne()) budget.Spend(300);
}

void SearchIndex::DoUpkeep(Budget& budget) {
  FreeNumbers(budget);
  contents_.Work(budget);
}

size_t SearchIndex::memory_of_documents() const {
  constexpr size_t kNodeOfSet = 48;
  constexpr size_t kOfTokens = 40;
  return keys_.memory_bytes() +
         size_ * (sizeof(Document) + sizeof(cluster::Partition) + kOfTokens) +
         by_deadline_.size() * kNodeOfSet;
}

size_t SearchIndex::memory_bytes() const {
  const auto [terms, tokens, columns, vectors] = contents_.memory();
  return memory_of_documents() + terms + tokens + columns + vectors;
}

bool SearchIndex::Shrink() {
  constexpr int kNodesAtOnce = 4096;
  for (int i = 0; i < kNodesAtOnce && !by_deadline_.empty(); ++i)
    by_deadline_.erase(by_deadline_.begin());
  return !by_deadline_.empty() || contents_.Shrink() || keys_.Shrink();
}

}  // namespace cartwheel::server
