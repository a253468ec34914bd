#include "server/search/dictionary.h"

#include <utility>

namespace cartwheel::server {

size_t Dictionary::memory_bytes() const {
  constexpr size_t kNodeOfSet = 48;
  return names_.memory_bytes() + size() * (sizeof(Term) + kNodeOfSet) +
         postings_ * sizeof(DocumentId);
}

TermId Dictionary::Use(std::string_view name, IndexTime now) {
  const auto [term, was_unused] = names_.Use(name);
  if (!was_unused) return term;
  terms_.Reach(term);
  ordered_.insert(term);
  newest_.emplace_back(now, term);
  return term;
}

std::optional<TermId> Dictionary::UseStemOf(TermId word, Stemmers& stemmers, Language language,
                                            IndexTime now) {
  if (terms_[word].stem == kStemIsUnknown) {
    const std::string_view text = std::string_view(NameOf(word)).substr(kSpaceOfWords.size());
    const std::string_view stem = stemmers.StemOf(text, language);
    const TermId term = stem == text ? word : Use(std::string(kSpaceOfStems).append(stem), now);
    terms_[word].stem = term;
    terms_[term].words += term == word ? 0 : 1;
  }
  return terms_[word].stem == word ? std::nullopt : std::optional(terms_[word].stem);
}

void Dictionary::Add(TermId term, DocumentId document) {
  postings_ += terms_[term].documents.Add(document) ? 1 : 0;
}

void Dictionary::Remove(TermId term, DocumentId document, IndexTime now) {
  if (!terms_[term].documents.Remove(document)) return;
  --postings_;
  ReleaseIfUnused(term, now);
}

void Dictionary::ReleaseIfUnused(TermId term, IndexTime now) {
  if (terms_[term].documents.empty() && terms_[term].words == 0) names_.Release(term, now);
}

bool Dictionary::HasToFree(IndexTime oldest_search) const {
  return names_.HasToFree(oldest_search) ||
         (!newest_.empty() && newest_.front().first < oldest_search);
}

bool Dictionary::FreeOne(IndexTime oldest_search, IndexTime now) {
  while (!newest_.empty() && newest_.front().first < oldest_search) newest_.pop_front();
  const std::optional<TermId> term = names_.NextToFree(oldest_search);
  if (!term) return false;
  const TermId stem = std::exchange(terms_[*term].stem, kStemIsUnknown);
  ordered_.erase(*term);
  names_.Free(*term);
  if (stem == kStemIsUnknown || stem == *term) return true;
  --terms_[stem].words;
  ReleaseIfUnused(stem, now);
  return true;
}

bool Dictionary::Shrink() {
  constexpr int kNodesAtOnce = 4096;
  for (int i = 0; i < kNodesAtOnce && !ordered_.empty(); ++i) ordered_.erase(ordered_.begin());
  return !ordered_.empty() || terms_.Shrink() || names_.Shrink();
}

}  // namespace cartwheel::server
