#include "server/search/index_definition.h"

#include <algorithm>
#include <cmath>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "server/search/argument_reader.h"
#include "server/search/search_limits.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

template <typename Enum>
std::optional<Enum> TakeOneOf(ArgumentReader& in, std::span<const std::string_view> names) {
  for (size_t i = 0; i < names.size(); ++i) {
    if (in.Take(names[i])) return static_cast<Enum>(i);
  }
  return std::nullopt;
}

FieldPath TakePath(ArgumentReader& in, std::string_view option, bool is_json) {
  FieldPath path(in.Word(option), is_json);
  if (is_json && path.json()->error) in.Fail("Invalid JSONPath '" + Cited(path.text()) + "'");
  return path;
}

void ParseVectorOptions(ArgumentReader& all, VectorOptions& options) {
  if (all.Take("SVS-VAMANA")) return all.FailAsMissing("SVS-VAMANA; use HNSW");
  options.has_graph = all.Take("HNSW");
  if (!options.has_graph && !all.Take("FLAT")) return all.FailAsUnknown("VECTOR");
  ArgumentReader in(all.Counted("VECTOR"));
  std::optional<VectorOptions::Type> type;
  std::optional<VectorOptions::Metric> metric;
  while (!in.empty()) {
    if (in.Take("TYPE")) {
      type = TakeOneOf<VectorOptions::Type>(in, VectorOptions::kTypeNames);
      if (!type) in.FailAsUnknown("TYPE");
    } else if (in.Take("DISTANCE_METRIC")) {
      metric = TakeOneOf<VectorOptions::Metric>(in, VectorOptions::kMetricNames);
      if (!metric) in.FailAsUnknown("DISTANCE_METRIC");
    } else if (in.Take("DIM")) {
      options.dimensions = in.Integer("DIM", 1, kMostDimensions);
    } else if (options.has_graph && in.Take("M")) {
      options.links = in.Integer("M", 2, kMostLinks);
    } else if (options.has_graph && in.Take("EF_CONSTRUCTION")) {
      options.ef_construction = in.Integer("EF_CONSTRUCTION", 1, kMostEfConstruction);
    } else if (options.has_graph && in.Take("EF_RUNTIME")) {
      options.ef_runtime = in.Integer("EF_RUNTIME", 1, kMostRows);
    } else if (in.Take("INITIAL_CAP") || in.Take("BLOCK_SIZE") || in.Take("EPSILON")) {
      in.Number("VECTOR");  // memory grows by itself, and ranges are exact
    } else {
      in.FailAsUnknown("VECTOR");
    }
  }
  if (!type || !metric || options.dimensions == 0)
    in.Fail("Missing mandatory parameter: a VECTOR needs TYPE, DIM and DISTANCE_METRIC");
  if (!in.ok()) return all.FailWith(in.error());
  options.type = *type;
  options.metric = *metric;
}

// Returns false if the next word is no option of this field, and so begins the next one.
bool TakeFieldOption(ArgumentReader& in, IndexField& field) {
  using enum IndexField::Type;
  const auto flag = [&in](std::string_view keyword, bool& is_set) {
    return in.Take(keyword) && (is_set = true);
  };
  if (field.type == kText && in.Take("WEIGHT")) {
    field.weight = in.Number("WEIGHT");
    if (std::isnan(field.weight) || field.weight < 0 || field.weight > 1e9)
      in.Fail("WEIGHT must be from 0 to 1e9");
  } else if (field.type == kText && in.Take("PHONETIC")) {
    in.FailAsMissing("PHONETIC matching");
  } else if (field.type == kTag && in.Take("SEPARATOR")) {
    const std::string_view separator = in.Word("SEPARATOR");
    if (separator.size() != 1) in.Fail("Tag separator must be a single character");
    field.separator = separator.empty() ? '\0' : separator[0];
  } else {
    return flag("INDEXMISSING", field.indexes_missing) ||
           (field.type != kVector &&
            (flag("SORTABLE", field.is_sortable) || flag("NOINDEX", field.is_unindexed) ||
             (field.is_sortable && flag("UNF", field.sorts_as_written)))) ||
           (field.has_strings() && (flag("INDEXEMPTY", field.indexes_empty) ||
                                    flag("WITHSUFFIXTRIE", field.has_suffix_trie))) ||
           (field.type == kText && flag("NOSTEM", field.has_no_stems)) ||
           (field.type == kTag && flag("CASESENSITIVE", field.is_case_sensitive));
  }
  return true;
}

void ParseField(ArgumentReader& in, IndexDefinition& index) {
  if (index.fields.size() == kMostFields) return in.Fail("Schema is limited to 1024 fields");
  IndexField field{.path = TakePath(in, "SCHEMA", index.is_json), .name = {}};
  field.name = in.Take("AS") ? in.Word("AS") : field.path.text();
  if (index.FieldNamed(field.name))
    return in.Fail("Duplicate field in schema - " + Cited(field.name));
  if (in.Take("GEOSHAPE")) return in.FailAsMissing("GEOSHAPE fields");
  const auto type = TakeOneOf<IndexField::Type>(in, IndexField::kTypeNames);
  if (!type) return in.Fail("Invalid field type for field `" + Cited(field.name) + '`');
  field.type = *type;
  if (type == IndexField::Type::kTag && !index.is_json) field.separator = ',';
  if (type == IndexField::Type::kVector) ParseVectorOptions(in, field.vector);
  while (TakeFieldOption(in, field)) {
  }
  if (field.is_unindexed && field.indexes_missing)
    in.Fail("Field `" + Cited(field.name) + "` cannot have both NOINDEX and INDEXMISSING");
  index.fields.push_back(std::move(field));
}

void ParseIndexFilter(ArgumentReader& in, IndexDefinition& index) {
  const std::string_view text = in.Word("FILTER");
  std::vector<std::string> properties;
  auto expression = Expression::Parse(text, [&](std::string_view name) {
    properties.emplace_back(name);
    return OrError<size_t>(properties.size() - 1);
  });
  if (!expression) return in.FailWith(expression.error());
  index.filter = {std::string(text), *std::move(expression), std::move(properties)};
}

void ParseStopWords(ArgumentReader& in, IndexDefinition& index) {
  auto& words = index.stop_words.emplace();
  for (const std::string_view word : in.Counted("STOPWORDS"))
    MakeLowerCase(words.emplace_back(word));
  std::ranges::sort(words);
}

void ParseIndexOption(ArgumentReader& in, IndexDefinition& index) {
  static constexpr std::string_view kIdleOptions[] = {"MAXTEXTFIELDS", "NOFIELDS", "NOFREQS",
                                                      "NOHL", "NOOFFSETS"};
  if (in.Take("ON")) {
    index.is_json = in.Take("JSON");
    if (!index.is_json && !in.Take("HASH")) in.FailAsUnknown("ON");
  } else if (in.Take("PREFIX")) {
    for (const std::string_view prefix : in.Counted("PREFIX")) index.prefixes.emplace_back(prefix);
  } else if (in.Take("FILTER")) {
    ParseIndexFilter(in, index);
  } else if (in.Take("LANGUAGE")) {
    const std::string_view name = in.Word("LANGUAGE");
    if (!LanguageNamed(name)) return in.FailAsMissing("stems for the LANGUAGE " + Cited(name));
    index.language = *LanguageNamed(name);
  } else if (in.Take("LANGUAGE_FIELD")) {
    index.language_field.emplace(in.Word("LANGUAGE_FIELD"), false);
  } else if (in.Take("SCORE")) {
    index.score = in.Number("SCORE");
    if (index.score < 0 || index.score > 1) in.Fail("SCORE must be from 0 to 1");
  } else if (in.Take("SCORE_FIELD")) {
    index.score_field.emplace(in.Word("SCORE_FIELD"), false);
  } else if (in.Take("STOPWORDS")) {
    ParseStopWords(in, index);
  } else if (in.Take("PAYLOAD_FIELD") || in.Take("INDEXALL")) {
    in.Word("FT.CREATE");  // a payload is a field as any other, and all documents are listed
  } else if (const auto option = TakeOneOf<size_t>(in, kIdleOptions)) {
    index.options.push_back(kIdleOptions[*option]);
  } else if (in.Take("SKIPINITIALSCAN")) {
    in.FailAsMissing("SKIPINITIALSCAN: an index has all keys of its prefixes");
  } else if (in.Take("TEMPORARY")) {
    in.FailAsMissing("TEMPORARY indexes");
  } else {
    in.FailAsUnknown("FT.CREATE");
  }
}

}  // namespace

FieldPath::FieldPath(std::string_view text, bool is_json)
    : text_(std::make_unique<std::string>(text)),
      json_(is_json ? std::make_unique<JsonPath>(*text_, JsonRules()) : nullptr) {}

OrError<IndexDefinition> IndexDefinition::Parse(Args words) {
  size_t bytes = 0;
  for (const std::string_view word : words) bytes += word.size() + 1;
  if (bytes > kMostDefinitionBytes)
    return std::unexpected("ERR a definition can have at most 1 MiB");
  IndexDefinition index;
  ArgumentReader in(words);
  while (!in.empty() && !in.Take("SCHEMA")) ParseIndexOption(in, index);
  if (in.empty()) in.Fail("Fields arguments are missing");
  while (!in.empty()) ParseField(in, index);
  if (!in.ok()) return std::unexpected(in.error());
  if (index.prefixes.empty()) index.prefixes.emplace_back();
  // ON may follow these options.
  for (auto* const field : {&index.language_field, &index.score_field}) {
    if (*field) *field = FieldPath((*field)->text(), index.is_json);
  }
  return index;
}

bool IndexDefinition::Covers(std::string_view key) const {
  return std::ranges::any_of(prefixes, [key](const auto& each) { return key.starts_with(each); });
}

std::optional<FieldId> IndexDefinition::FieldNamed(std::string_view name) const {
  const auto found = std::ranges::find(fields, name, &IndexField::name);
  if (found == fields.end()) return std::nullopt;
  return static_cast<FieldId>(found - fields.begin());
}

bool IndexDefinition::IsStopWord(std::string_view word) const {
  constexpr size_t kLongestDefault = 5;
  if (stop_words) return std::ranges::binary_search(*stop_words, word, std::less());
  return word.size() <= kLongestDefault && std::ranges::binary_search(DefaultStopWords(), word);
}

}  // namespace cartwheel::server
