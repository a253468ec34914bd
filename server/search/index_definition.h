// What FT.CREATE says of an index: which keys are its documents, and which fields it has.
//
// A definition is stored and sent as the words of that command, so this parser is its only format.
// It must go on taking all that it has ever taken.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/json/json_path.h"
#include "server/search/expression.h"
#include "server/search/words.h"
#include "server/text/args.h"
#include "server/text/or_error.h"

namespace cartwheel::server {

// Where a value lies in a document: a field of a hash, or a path of JSON.
class FieldPath {
 public:
  FieldPath(std::string_view text, bool is_json);

  const std::string& text() const { return *text_; }
  // Returns nullptr for a hash.
  const JsonPath* json() const { return json_.get(); }

 private:
  std::unique_ptr<std::string> text_;  // `json_` points into it
  std::unique_ptr<JsonPath> json_;
};

struct VectorOptions {
  enum class Type : uint8_t { kFloat32, kFloat64, kFloat16, kBrainFloat16, kInt8, kUint8 };
  enum class Metric : uint8_t { kL2, kInnerProduct, kCosine };
  static constexpr std::string_view kTypeNames[] = {"FLOAT32",  "FLOAT64", "FLOAT16",
                                                    "BFLOAT16", "INT8",    "UINT8"};
  static constexpr std::string_view kMetricNames[] = {"L2", "IP", "COSINE"};

  bool has_graph = false;  // HNSW, and not FLAT
  Type type = Type::kFloat32;
  Metric metric = Metric::kL2;
  size_t dimensions = 0;
  size_t links = 16;  // M
  size_t ef_construction = 200;
  size_t ef_runtime = 10;
};

using FieldId = uint16_t;  // its place in the schema

struct IndexField {
  enum class Type : uint8_t { kText, kTag, kNumeric, kGeo, kVector };
  static constexpr std::string_view kTypeNames[] = {"TEXT", "TAG", "NUMERIC", "GEO", "VECTOR"};

  FieldPath path;
  std::string name;
  Type type = Type::kText;
  double weight = 1;
  char separator = 0;  // of tags; 0 if a value is one tag
  bool is_sortable = false;
  bool sorts_as_written = false;  // UNF
  bool has_no_stems = false;
  bool is_unindexed = false;
  bool is_case_sensitive = false;
  bool indexes_empty = false;
  bool indexes_missing = false;
  bool has_suffix_trie = false;  // only shown: suffixes are found without one
  VectorOptions vector{};

  bool has_strings() const { return type == Type::kText || type == Type::kTag; }
};

struct IndexFilter {
  std::string text;
  Expression expression;
  std::vector<std::string> properties;  // by column
};

struct IndexDefinition {
  // `words` are those behind the index's name. An error is a reply.
  static OrError<IndexDefinition> Parse(Args words);

  // Takes a client name.
  bool Covers(std::string_view key) const;
  std::optional<FieldId> FieldNamed(std::string_view name) const;
  bool IsStopWord(std::string_view word) const;

  bool is_json = false;
  std::vector<std::string> prefixes{};  // at least one, which may be empty
  std::optional<IndexFilter> filter{};
  Language language = Language::kEnglish;
  std::optional<FieldPath> language_field{};
  double score = 1;
  std::optional<FieldPath> score_field{};
  std::optional<std::vector<std::string>> stop_words{};  // sorted; nullopt for the default ones
  std::vector<std::string_view> options{};  // that save memory in Redis, and do nothing
  std::vector<IndexField> fields{};
};

}  // namespace cartwheel::server
