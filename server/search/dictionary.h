// The *terms* of an index, each with the documents that have it. A term is a word, a stem, a tag of
// one field, or the lack of one field. Its name begins with its *space*, which says which it is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "server/search/document_set.h"
#include "server/search/index_definition.h"
#include "server/search/name_table.h"

namespace cartwheel::server {

using TermId = uint32_t;

inline constexpr std::string_view kSpaceOfWords = "w";
inline constexpr std::string_view kSpaceOfStems = "s";
inline std::string SpaceOfTags(FieldId field) {
  return {'t', static_cast<char>(field >> 8), static_cast<char>(field)};
}
inline std::string TermOfMissing(FieldId field) {
  return {'m', static_cast<char>(field >> 8), static_cast<char>(field)};
}

class Dictionary {
 public:
  std::optional<TermId> Find(std::string_view name) const { return names_.Find(name); }
  const std::string& NameOf(TermId term) const { return names_.NameOf(term); }
  const DocumentSet& DocumentsOf(TermId term) const { return terms_[term].documents; }
  // Calls `each` for the terms from this name on, in the order of their names, until it returns
  // false.
  void ForEachFrom(std::string_view name, const auto& each) const {
    for (auto at = ordered_.lower_bound(name); at != ordered_.end(); ++at) {
      if (names_.IsInUse(*at) && !each(*at)) return;
    }
  }
  // Calls `each` for the terms that have come after `time`, which is that of a running search.
  void ForEachNewer(IndexTime time, const auto& each) const {
    for (auto at = newest_.rbegin(); at != newest_.rend() && at->first > time; ++at)
      each(at->second);
  }

  size_t size() const { return ordered_.size(); }
  uint64_t postings() const { return postings_; }
  size_t memory_bytes() const;

  // The caller adds a document to the term at once.
  TermId Use(std::string_view name, IndexTime now);
  // Returns the term of a word's stem, or nullopt if the word is its own. The stem is worked out
  // only when the word is new, so all calls must name one language.
  std::optional<TermId> UseStemOf(TermId word, Stemmers& stemmers, Language language,
                                  IndexTime now);
  void Add(TermId term, DocumentId document);
  void Remove(TermId term, DocumentId document, IndexTime now);

  // Frees one term that no search can hold. Returns false if there is none.
  bool FreeOne(IndexTime oldest_search, IndexTime now);
  bool HasToFree(IndexTime oldest_search) const;
  // As NameTable::Shrink.
  bool Shrink();

 private:
  static constexpr TermId kStemIsUnknown = UINT32_MAX;

  struct Term {
    DocumentSet documents;
    TermId stem = kStemIsUnknown;  // of a word; its own number if it is its stem
    uint32_t words = 0;            // whose `stem` is this term
  };
  struct ByName {
    using is_transparent = void;  // NOLINT(readability-identifier-naming)
    std::string_view Of(TermId term) const { return names->NameOf(term); }
    static std::string_view Of(std::string_view name) { return name; }
    bool operator()(const auto& a, const auto& b) const { return Of(a) < Of(b); }
    const NameTable* names;
  };

  void ReleaseIfUnused(TermId term, IndexTime now);

  NameTable names_;
  PagedArray<Term> terms_;
  std::set<TermId, ByName> ordered_{ByName{&names_}};
  std::deque<std::pair<IndexTime, TermId>> newest_;
  uint64_t postings_ = 0;
};

}  // namespace cartwheel::server
