#include "server/search/search_request.h"

#include <algorithm>

#include "server/search/search_limits.h"
#include "server/search/search_parser.h"

namespace cartwheel::server {

OrError<SearchRequest> SearchRequest::Parse(Args words, const IndexDefinition& index,
                                            const Setting& setting) {
  SearchRequest request{.setting = setting};
  if (setting.kind == SearchKind::kInfo) return request;
  size_t bytes = 0;
  for (const std::string_view word : words) bytes += word.size() + 1;
  if (bytes > kMostRequestBytes) return std::unexpected("ERR a search can have at most 8 MiB");
  SearchParser parser(words, index, request);
  setting.kind == SearchKind::kSearch ? ParseSearchOptions(parser) : ParseAggregateOptions(parser);
  if (!parser.in.ok()) return std::unexpected(parser.in.error());
  return request;
}

size_t SearchRequest::ColumnFor(SearchColumn source) {
  const auto found = std::ranges::find(columns, source);
  if (found != columns.end() && source.source != SearchColumn::Source::kStep)
    return static_cast<size_t>(found - columns.begin());
  columns.push_back(source);
  return columns.size() - 1;
}

}  // namespace cartwheel::server
