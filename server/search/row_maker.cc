#include "server/search/row_maker.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "server/search/search_limits.h"

namespace cartwheel::server {
namespace {

using ColumnSource = SearchColumn::Source;

void WriteSortKey(const SearchValue& key, resp::ReplyWriter& reply) {
  if (key.text() != nullptr) return reply.Bulk('$' + *key.text());
  if (key.number() == nullptr) return reply.Null();
  char text[32] = "#";
  constexpr int kDigits = 17;
  reply.Bulk({text, std::to_chars(text + 1, std::end(text), *key.number(),
                                  std::chars_format::general, kDigits)
                        .ptr});
}

}  // namespace

bool RowMaker::Open(DocumentId document) {
  return reader_.Open(index_.StoredNameOf(document), index_.definition().is_json) ==
         DocumentReader::Found::kDocument;
}

SearchValue RowMaker::ValueOf(DocumentId document, const SearchColumn& column, Budget& budget) {
  const std::vector<IndexField>& fields = index_.definition().fields;
  switch (column.source) {
    case ColumnSource::kStep:
    case ColumnSource::kHit: return {};
    case ColumnSource::kKey: return std::string(index_.KeyOf(document));
    case ColumnSource::kArrival:
      return SearchValue::List{static_cast<double>(index_.ChangedAt(document)),
                               std::string(index_.KeyOf(document))};
    case ColumnSource::kScore: return matcher_.ScoreOf(document, request_.scorer, budget);
    case ColumnSource::kSortKey: return FromIndex(document, static_cast<FieldId>(column.of));
    case ColumnSource::kPath: return FromRecord(document, request_.paths[column.of], false);
    case ColumnSource::kField:
      return FromRecord(document, fields[column.of].path,
                        fields[column.of].type == IndexField::Type::kNumeric);
    case ColumnSource::kDistance: {
      const std::optional<double> distance = matcher_.DistanceOf(document, column.of);
      return distance && *distance <= request_.query.vectors[column.of].radius
                 ? SearchValue(*distance)
                 : SearchValue();
    }
    case ColumnSource::kAllFields: break;
  }
  SearchValue::List all;
  if (!Open(document)) return all;
  reader_.ForEachField([&all](std::string_view name, std::string_view value) {
    all.emplace_back(std::string(name));
    all.emplace_back(std::string(value));
  });
  return all;
}

// FT.SEARCH shows a number as it was written. From dialect 3 on, a path gives all its matches.
SearchValue RowMaker::FromRecord(DocumentId document, const FieldPath& path, bool is_numeric) {
  if (!Open(document)) return {};
  if (path.json() != nullptr && request_.dialect >= 3) return reader_.ShowAll(path);
  const bool computes = request_.setting.kind == SearchKind::kAggregate;
  SearchValue value = reader_.Show(path, computes);
  const auto number = computes && is_numeric ? value.AsNumber() : std::nullopt;
  return number ? SearchValue(*number) : value;
}

SearchValue RowMaker::FromIndex(DocumentId document, FieldId id) {
  const IndexField& field = index_.definition().fields[id];
  if (field.type == IndexField::Type::kNumeric) {
    const double number = index_.contents().NumbersOf(id).values().FirstOf(document);
    return std::isnan(number) ? SearchValue() : number;
  }
  if (field.has_strings() && field.is_sortable) {
    const std::optional<std::string>& key = index_.contents().SortKeyOf(id, document);
    return key ? SearchValue(*key) : SearchValue();
  }
  FieldValues values;
  if (!Open(document)) return {};
  if (!field.has_strings()) return reader_.Show(field.path, false);
  return reader_.Read(field, values) && !values.empty()
             ? SearchValue(std::string(values.strings[0]))
             : SearchValue();
}

SearchRow RowMaker::RowOf(DocumentId document, SearchValue ranked, Budget& budget) {
  SearchRow row(request_.columns.size());
  for (size_t i = 0; i < row.size(); ++i) {
    if (!request_.ranking || i != request_.ranking->column)
      row[i] = ValueOf(document, request_.columns[i], budget);
  }
  if (request_.ranking) row[request_.ranking->column] = std::move(ranked);
  if (request_.setting.kind == SearchKind::kSearch) row.back() = HitOf(document, row, budget);
  budget.Spend(100 * row.size());
  return row;
}

std::string RowMaker::HitOf(DocumentId document, const SearchRow& row, Budget& budget) {
  const HitFormat& format = request_.hit;
  constexpr size_t kUsualBytes = 200;
  std::string bytes;
  bytes.reserve(kUsualBytes);
  resp::ReplyWriter reply(bytes, request_.setting.protocol);
  const bool is_map = reply.protocol() == resp::Protocol::kResp3;
  const auto has = [&](bool is_wanted, std::string_view name) {
    if (is_wanted && is_map) reply.SimpleString(name);
    return is_wanted;
  };
  if (is_map) reply.Map(1 + format.parts());
  if (has(true, "id")) reply.Bulk(index_.KeyOf(document));
  if (has(format.has_score, "score")) {
    const auto column =
        std::ranges::find(request_.columns, ColumnSource::kScore, &SearchColumn::source);
    reply.Double(*row[static_cast<size_t>(column - request_.columns.begin())].number());
  }
  if (has(format.has_payload, "payload")) reply.Null();
  if (has(format.has_sort_key, "sortkey"))
    WriteSortKey(format.sort_key ? row[*format.sort_key] : SearchValue(), reply);
  if (has(format.has_fields, "extra_attributes")) WriteFields(document, row, reply, budget);
  if (has(is_map, "values")) reply.Array(0);
  return bytes;
}

void RowMaker::WriteFields(DocumentId document, const SearchRow& row, resp::ReplyWriter& reply,
                           Budget& budget) {
  const HitFormat& format = request_.hit;
  const size_t begin = reply.size();
  size_t count = 0;
  for (const auto& [name, source] : format.fields) {
    const auto known = std::ranges::find(request_.columns, source);
    const SearchValue value = known != request_.columns.end()
                                  ? row[static_cast<size_t>(known - request_.columns.begin())]
                                  : ValueOf(document, source, budget);
    if (value.is_missing() || reply.size() > kMostSearchBytes) continue;  // such a row is refused
    reply.Bulk(name);
    value.Write(reply);
    ++count;
  }
  if (format.has_all_fields && Open(document)) {
    const bool is_in_array = index_.definition().is_json && request_.dialect >= 3;
    reader_.ForEachField([&](std::string_view name, std::string_view value) {
      if (std::ranges::any_of(format.fields,
                              [name](const auto& field) { return field.first == name; }))
        return;
      reply.Bulk(name);
      is_in_array ? reply.Bulk('[' + std::string(value) + ']') : reply.Bulk(value);
      ++count;
    });
  }
  reply.InsertAt(begin, [count](resp::ReplyWriter& head) { head.Map(count); });
}

}  // namespace cartwheel::server
