// A parsed query: a tree of conditions on the fields of one index (docs/search.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/search/index_definition.h"
#include "server/search/number_column.h"
#include "server/search/vector_bytes.h"

namespace cartwheel::server {

// The terms (dictionary.h) of one space that fit a pattern.
struct TermPattern {
  enum class Kind : uint8_t { kPrefix, kSuffix, kInfix, kWildcard, kFuzzy };

  Kind kind;
  std::string space;
  std::string text;
  size_t edits = 0;

  // All terms that fit have names which begin so.
  std::string Beginning() const;
  bool Fits(std::string_view name) const;
};

struct QueryNode {
  enum class Kind : uint8_t {
    kNothing,
    kAll,
    kNumbers,
    kTerms,  // the document has one of them
    kPlace,
    kKeys,
    kNot,
    kOr,
    kAnd,
    kVectorRange,
    kOptional  // all documents match, and those that match its child get a higher score
  };

  Kind kind = Kind::kNothing;
  std::vector<QueryNode> children{};
  double weight = 1;
  FieldId field = 0;

  // kTerms. kKeys has client names in `names`, sorted.
  std::vector<std::string> names{};
  std::optional<TermPattern> pattern{};
  bool is_text = false;
  std::vector<FieldId> text_fields{};  // sorted; empty for all

  // kAnd: how many other words may stand between those of its children.
  std::optional<uint64_t> slop{};
  std::optional<bool> is_in_order{};

  NumberRange numbers{};
  GeoArea circle{};
  size_t vector = 0;  // an index of Query::vectors
};

struct QueryVector {
  FieldId field;
  ExactDistance distance;
  double radius = INFINITY;
  std::string name{};  // under which rows have the distance; may be empty
};

struct NearestClause {
  size_t vector = 0;
  uint64_t count = 0;
  uint64_t ef = 0;     // 0: that of the field
  bool scans = false;  // HYBRID_POLICY ADHOC_BF
};

struct Query {
  struct Options {
    int dialect = 1;
    std::map<std::string_view, std::string_view> parameters{};
    bool is_verbatim = false;
    std::optional<Language> language{};
    std::optional<std::vector<FieldId>> text_fields{};  // INFIELDS, sorted
    std::optional<uint64_t> slop{};
    bool is_in_order = false;
  };

  // Leaves only the documents that also match `node`.
  void Restrict(QueryNode node);
  // For FT.EXPLAIN.
  std::string Describe(const IndexDefinition& index) const;

  QueryNode root;
  std::vector<QueryVector> vectors;
  std::optional<NearestClause> nearest;
};

// Accepts any bytes. The query has no views. An error is a reply.
OrError<Query> ParseQuery(std::string_view text, const IndexDefinition& index,
                          const Query::Options& options);

// These take the words between the brackets of a query, or those of FILTER and GEOFILTER.
std::optional<NumberRange> ParseNumberRange(std::string_view least, std::string_view most);
OrError<GeoArea> ParseCircle(Args words);

}  // namespace cartwheel::server
