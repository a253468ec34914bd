// What the parsers of FT.SEARCH and FT.AGGREGATE share. Only SearchRequest::Parse uses this file.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/search/argument_reader.h"
#include "server/search/search_request.h"

namespace cartwheel::server {

class SearchParser {
 public:
  // All that the arguments refer to must outlive this object.
  SearchParser(Args words, const IndexDefinition& definition, SearchRequest& parsed);

  // Takes an option that both commands have. Returns false if the next word is none.
  bool TakeCommonOption();
  // Call when all options are known. It also makes KNN the ranking and the first step.
  void ParseText();
  // Returns the source of a field, a path or a distance. With `prefers_index`, that of a field is
  // its sort key. Outside of the schema it returns nullopt, unless `may_be_path`.
  std::optional<SearchColumn> SourceOf(std::string_view name, bool prefers_index, bool may_be_path);

  ArgumentReader in;
  const IndexDefinition& index;
  SearchRequest& request;
  Query::Options options;

 private:
  void TakeParameters();
  void TakeScorer();

  std::string_view text_;
};

void ParseSearchOptions(SearchParser& parser);
void ParseAggregateOptions(SearchParser& parser);

}  // namespace cartwheel::server
