// The replies of FT.SEARCH, FT.AGGREGATE and FT.INFO, in the shapes that clients of Redis expect.
// Some of these read FT.INFO by position, so its order is fixed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "resp/reply_writer.h"
#include "server/search/search_index.h"
#include "server/search/search_request.h"

namespace cartwheel::server {

// Says how rows are written.
struct RowFormat {
  static RowFormat Of(const SearchRequest& request);

  // A reply is its head, its rows, and its end.
  void WriteHead(uint64_t total, size_t rows, resp::ReplyWriter& reply) const;
  void WriteRow(const SearchRow& row, resp::ReplyWriter& reply) const;
  static void WriteEnd(uint64_t total, resp::ReplyWriter& reply);

  std::optional<size_t> parts_of_hit;  // only for FT.SEARCH
  std::vector<NamedColumn> shown;
  std::optional<size_t> all_fields;
};

// The figures of FT.INFO that are not this node's index's own.
struct IndexFigures {
  uint64_t documents = 0;
  uint64_t unfit = 0;
  std::optional<double> built{};  // the share of the first build that is done, while that lasts
  uint64_t uses = 0;
  size_t cursors = 0;
  size_t all_cursors = 0;
};
void WriteIndexInfo(std::string_view name, const SearchIndex& index, const IndexFigures& figures,
                    resp::ReplyWriter& reply);

}  // namespace cartwheel::server
