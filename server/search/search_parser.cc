#include "server/search/search_parser.h"

#include <algorithm>
#include <utility>

#include "server/search/search_limits.h"

namespace cartwheel::server {

SearchParser::SearchParser(Args words, const IndexDefinition& definition, SearchRequest& parsed)
    : in(words),
      index(definition),
      request(parsed),
      options{.dialect = parsed.setting.default_dialect},
      text_(in.Word("the query")) {}

bool SearchParser::TakeCommonOption() {
  constexpr uint64_t kLongestTimeoutMs = uint64_t{1} << 40;
  if (in.Take("PARAMS")) {
    TakeParameters();
  } else if (in.Take("DIALECT")) {
    options.dialect = static_cast<int>(in.Integer("DIALECT", 1, 4));
  } else if (in.Take("TIMEOUT")) {
    request.timeout_ms = std::min(in.Integer("TIMEOUT"), kLongestTimeoutMs);
  } else if (in.Take("VERBATIM")) {
    options.is_verbatim = true;
  } else if (in.Take("LANGUAGE")) {
    const std::string_view name = in.Word("LANGUAGE");
    options.language = LanguageNamed(name);
    if (!options.language) in.FailAsMissing("stems for the LANGUAGE " + Cited(name));
  } else if (in.Take("SCORER")) {
    TakeScorer();
  } else {
    return in.Take("WITHCOUNT") || in.Take("WITHOUTCOUNT");  // the total is always exact
  }
  return true;
}

void SearchParser::TakeParameters() {
  const Args words = in.Counted("PARAMS");
  if (words.size() % 2 == 1) return in.Fail("Parameters must be specified in PARAM VALUE pairs");
  for (size_t i = 0; i < words.size(); i += 2) {
    if (!options.parameters.emplace(words[i], words[i + 1]).second)
      return in.Fail("Duplicate parameter `" + Cited(words[i]) + '`');
  }
}

void SearchParser::TakeScorer() {
  constexpr std::pair<std::string_view, Scorer> kScorers[] = {
      {"TFIDF", Scorer::kTfIdf},      {"TFIDF.DOCNORM", Scorer::kTfIdfByLength},
      {"BM25STD", Scorer::kBm25},     {"BM25", Scorer::kBm25WithoutLength},
      {"DISMAX", Scorer::kFrequency}, {"DOCSCORE", Scorer::kDocument},
      {"HAMMING", Scorer::kPayloads}};
  for (const auto& [name, scorer] : kScorers) {
    if (in.Take(name)) return void(request.scorer = scorer);
  }
  in.FailAsMissing("SCORER " + Cited(in.Word("SCORER")));
}

void SearchParser::ParseText() {
  if (!in.ok()) return;
  OrError<Query> query = ParseQuery(text_, index, options);
  if (!query) return in.FailWith(std::move(query.error()));
  request.query = *std::move(query);
  request.dialect = options.dialect;
  const std::optional<NearestClause>& nearest = request.query.nearest;
  if (!nearest) return;
  const size_t column = request.ColumnFor({SearchColumn::Source::kDistance, nearest->vector});
  request.ranking = {.column = column, .count = nearest->count};
  request.steps.emplace_back(
      ArrangeStep{.keys = {{column}, {SearchRequest::kColumnOfKey}}, .count = nearest->count});
}

std::optional<SearchColumn> SearchParser::SourceOf(std::string_view name, bool prefers_index,
                                                   bool may_be_path) {
  using enum SearchColumn::Source;
  const std::vector<QueryVector>& vectors = request.query.vectors;
  if (const auto at = std::ranges::find(vectors, name, &QueryVector::name);
      at != vectors.end() && !name.empty())
    return SearchColumn{kDistance, static_cast<size_t>(at - vectors.begin())};
  if (const auto field = index.FieldNamed(name))
    return SearchColumn{prefers_index ? kSortKey : kField, *field};
  if (!may_be_path || (index.is_json && !name.starts_with('$'))) return std::nullopt;
  if (request.paths.size() == kMostFields) in.Fail("a search can load at most 1024 fields");
  if (!in.ok()) return std::nullopt;
  const FieldPath& path = request.paths.emplace_back(name, index.is_json);
  if (index.is_json && path.json()->error) in.Fail("Invalid JSONPath '" + Cited(name) + '\'');
  return SearchColumn{kPath, request.paths.size() - 1};
}

}  // namespace cartwheel::server
