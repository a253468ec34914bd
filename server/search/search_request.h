// A parsed FT.SEARCH, FT.AGGREGATE or FT.INFO. All three are one thing: documents that match a
// query become rows, which go through steps. The gateway and each owner parse the same words.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "resp/reply_writer.h"
#include "server/search/aggregation.h"
#include "server/search/matcher.h"
#include "server/search/query.h"

namespace cartwheel::server {

enum class SearchKind : uint8_t { kSearch, kAggregate, kInfo };

// Says where a column of the rows gets its value.
struct SearchColumn {
  enum class Source : uint8_t {
    kStep,
    kKey,
    kScore,
    kArrival,  // grows in the order in which the owner has indexed its documents
    kDistance,
    kField,      // of the schema, from the record
    kSortKey,    // the same from the index, if that has it
    kPath,       // outside of the schema
    kAllFields,  // a list of names and values
    kHit         // the document's part of the reply to FT.SEARCH, and its last column
  };

  Source source = Source::kStep;
  size_t of = 0;  // the FieldId, or the index of the query's vector or of the request's path

  bool operator==(const SearchColumn&) const = default;
};

struct NamedColumn {
  std::string name;
  size_t column;
};

// An owner reads only the documents that come first by this column, or else by their keys.
struct Ranking {
  size_t column;
  bool is_descending = false;
  uint64_t offset = 0;  // so many need not be read either, if one owner has all documents
  uint64_t count = 0;
};

// What FT.SEARCH shows of a document.
struct HitFormat {
  bool has_fields = true;
  bool has_score = false;
  bool has_payload = false;
  bool has_sort_key = false;
  std::optional<size_t> sort_key{};  // a column
  bool has_all_fields = true;        // behind those below
  std::vector<std::pair<std::string, SearchColumn>> fields{};

  // The key and those of the four that are wanted.
  size_t parts() const {
    return 1 + static_cast<size_t>(std::ranges::count(
                   std::array{has_fields, has_score, has_payload, has_sort_key}, true));
  }
};

struct SearchRequest {
  static constexpr size_t kColumnOfKey = 0;

  // What the gateway adds to the client's words.
  struct Setting {
    SearchKind kind = SearchKind::kSearch;
    resp::Protocol protocol = resp::Protocol::kResp2;
    int default_dialect = 1;
  };
  // `words` are those behind the index's name. The request has no views. An error is a reply.
  static OrError<SearchRequest> Parse(Args words, const IndexDefinition& index,
                                      const Setting& setting);

  // Returns the column that has this source, which it adds if need be.
  size_t ColumnFor(SearchColumn source);

  Setting setting{};
  int dialect = 1;
  std::optional<uint64_t> timeout_ms{};
  Query query{};
  Scorer scorer = Scorer::kTfIdf;  // as in the Redis of kRedisVersion
  std::vector<FieldPath> paths{};
  std::vector<SearchColumn> columns = {{SearchColumn::Source::kKey}};
  std::optional<Ranking> ranking{};
  std::vector<SearchStep> steps{};

  HitFormat hit{};
  // These are for FT.AGGREGATE.
  std::vector<NamedColumn> shown{};
  std::optional<size_t> all_fields{};  // a column, which is shown behind those
  struct Cursor {
    uint64_t count = 1000;
    uint64_t most_idle_ms = 300'000;
  };
  std::optional<Cursor> cursor{};
};

}  // namespace cartwheel::server
