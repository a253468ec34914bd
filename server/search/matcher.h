// Judges documents by a query. It first names *candidates*, from the most selective condition that
// all matches meet. Each is then judged by the whole query at one moment.
//
// The index may change between two calls, if Prepare has returned true since.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/search/query.h"
#include "server/search/search_index.h"

namespace cartwheel::server {

enum class Scorer : uint8_t {
  kTfIdf,              // by the frequency of the document's most frequent word
  kTfIdfByLength,      // by the number of its words
  kBm25,               // Robertson and Zaragoza, 2009
  kBm25WithoutLength,  // the older form of Redis, with the rarity of TF-IDF
  kFrequency,          // of the query's words; of alternatives the largest
  kDocument,           // the document's own score
  kPayloads,           // the nearness of two payloads, which is 0 since there are none
};

class Matcher {
 public:
  using Documents = std::vector<DocumentId>;

  // All references must outlive this object. A search of the index must have begun.
  Matcher(const SearchIndex& index, const Query& query, DocumentReader& reader);

  // Finds the terms of the query, and later those that have come since. Returns false if the budget
  // has not sufficed.
  bool Prepare(Budget& budget);

  // No fewer than the matches.
  size_t estimate() const { return root_.estimate; }
  // Whether judging a document may take as long as reading it.
  bool is_slow() const { return is_slow_; }
  // Returns the candidates among some numbers from `begin` on, each once, and where those end.
  DocumentId FindCandidates(DocumentId begin, Documents& out, Budget& budget);
  // Leaves those of the last candidates that match, in their order. They must be live.
  void KeepMatches(Documents& candidates, Budget& budget);
  bool Matches(DocumentId document, Budget& budget);
  double ScoreOf(DocumentId match, Scorer scorer, Budget& budget);

  const VectorProbe& ProbeOf(size_t vector);
  // Reads the document. Returns nullopt if it has no such vector.
  std::optional<double> DistanceOf(DocumentId document, size_t vector);

 private:
  struct Node {
    const QueryNode* query;
    std::vector<Node> children{};  // in the order of the query
    std::vector<size_t> order{};   // of the children of kAnd: the quickest and most selective first
    std::vector<TermId> terms{};   // sorted
    size_t estimate = 0;
  };
  struct Probe {
    VectorProbe probe;
    bool had_center;
  };
  using Positions = std::vector<uint32_t>;

  Node Bind(const QueryNode& query);
  void ListTerms(Node& node);
  bool Expand(Node& node, Budget& budget);
  void AddNewTerms(Budget& budget);
  void Estimate(Node& node, size_t enough);
  bool ListsQuickly(const Node& node) const;
  const Node& DriverOf(const Node& node) const;
  bool AppendCandidates(const Node& node, DocumentRange range, Documents& out) const;
  void DropRepeats(Documents& documents, DocumentRange range);

  void Keep(const Node& node, Documents& documents, Budget& budget);
  void KeepAnyOrNone(const Node& node, Documents& documents, Budget& budget);
  void KeepWithNumbers(const QueryNode& query, Documents& documents, Budget& budget) const;
  void KeepWithTerms(const Node& node, Documents& documents, Budget& budget) const;
  bool IsWithinRadius(const QueryNode& query, DocumentId document, Budget& budget);
  bool Holds(const Node& node, DocumentId document, Budget& budget);
  void ForEachHit(const Node& node, DocumentId document, Budget& budget, const auto& each) const;
  void AppendPositions(const Node& node, DocumentId document, Positions& out, Budget& budget);
  bool AreNear(const Node& node, DocumentId document, Budget& budget);
  double ScoreOf(const Node& node, DocumentId document, Scorer scorer, Budget& budget);
  // `documents` have the word. Without that number, its rarity is 1.
  double ScoreOfWord(double frequency, std::optional<size_t> documents, DocumentId document,
                     Scorer scorer) const;
  double DistanceOfWords(DocumentId document, Budget& budget);

  const SearchIndex& index_;
  const IndexContents& contents_ = index_.contents();
  const Query& query_;
  DocumentReader& reader_;
  bool is_slow_ = false;
  bool has_words_ = false;
  Node root_;
  std::vector<Node*> with_terms_;
  size_t expanded_ = 0;                  // of these
  std::optional<std::string> go_on_at_;  // the name at which the next one's expansion has paused
  bool is_prepared_ = false;
  IndexTime knows_until_;
  std::vector<std::optional<Probe>> probes_;

  // The condition that all the last candidates met, at this time.
  const Node* given_ = nullptr;
  IndexTime given_at_ = 0;
  const Node* skipped_ = nullptr;
  std::vector<bool> seen_;  // scratch, reused
  Documents one_;
};

}  // namespace cartwheel::server
