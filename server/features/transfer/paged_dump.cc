#include "server/features/transfer/paged_dump.h"

#include "cluster/record/chunked_value.h"
#include "cluster/record/pages.h"
#include "cluster/record/small_collection.h"
#include "server/ops/dumped_filter.h"
#include "server/ops/json_dump.h"
#include "server/ops/rdb_objects.h"
#include "server/ops/rdb_strings.h"

namespace cartwheel::server {

PagedDump::PagedDump(const cluster::Container& root, const EncodingLimits& limits,
                     std::string_view filter)
    : limits_(limits), pages_(root, !filter.empty()), filter_(filter) {}

void PagedDump::Count(cluster::Container& page) {
  pages_.Count(page);
  cluster::SmallCollection(&page, cluster::Type::kStream, {})
      .ForEach([this](const cluster::Item& item) { CountOfStream(item); });
  const cluster::ExpireAt due = cluster::FieldsDue(page);
  if (due != cluster::kNoExpiry && (!has_expiring_fields() || due < first_expiry_))
    first_expiry_ = due;
}

void PagedDump::CountOfStream(const cluster::Item& item) {
  const cluster::StreamPart part = cluster::PartOfStreamItem(item.name);
  stream_.has_producers |= part == cluster::StreamPart::kProducer;
  stream_.has_losses |= IsLostInDump(item, limits_);
  if (part != cluster::StreamPart::kEntry) return;
  const StreamEntry entry = EntryIn(item);
  if (stream_.length++ == 0) stream_.first_id = entry.id;
  while (!stream_.size.Add(entry)) stream_.size = {};
  if (stream_.size.entries == 1) ++stream_.nodes;
}

std::string PagedDump::Begin(bool with_field_expiries) {
  std::string out;
  const auto shown = pages_.ShownType();
  if (!shown) return out;
  const cluster::Type type = type_ = *shown;
  items_left_ = pages_.ItemsOf(type);
  if (type == cluster::Type::kStream) {
    out += static_cast<char>(FormOfStream(stream_.has_producers, limits_));
    AppendRdbLength(stream_.nodes, out);
    stream_.size = {};
  } else if (cluster::IsSortedByName(type)) {
    whole_ = cluster::ElementsChange::Replacing(type);
    if (type == cluster::Type::kJson) BeginDumpedJson(out);
    if (type == cluster::Type::kChunkedFilter) BeginDumpedFilter(out);
    if (type == cluster::Type::kChunkedString) out += static_cast<char>(RdbObject::kString);
  } else {
    const bool expires = with_field_expiries && type == cluster::Type::kHash;
    table_.emplace(type, expires ? first_expiry_ : cluster::kNoExpiry, limits_)
        .Begin(items_left_, out);
  }
  return out;
}

void PagedDump::Append(cluster::Container& page, std::string& out) {
  pages_.Hide(page);
  cluster::SmallCollection(&page, type_, {}).ForEach([&](const cluster::Item& item) {
    --items_left_;
    if (whole_) return whole_->Append(item);
    table_ ? table_->Append(item, out) : AppendOfStream(item, out);
  });
}

void PagedDump::AppendOfStream(const cluster::Item& item, std::string& out) {
  if (cluster::PartOfStreamItem(item.name) == cluster::StreamPart::kEntry) {
    StreamEntry entry = EntryIn(item);
    while (!stream_.size.Add(entry)) EndNode(out);
    entry.fields = stream_.bytes_of_node.emplace_back(entry.fields);
    stream_.node.push_back(entry);
    if (++stream_.appended < stream_.length) return;
  }
  stream_.rest.elements.push_back({.dot = {},
                                   .hlc = {},
                                   .type = cluster::Type::kStream,
                                   .order = cluster::OrderOfStreamItem(item.name),
                                   .name = stream_.bytes_of_rest.emplace_back(item.name),
                                   .value = stream_.bytes_of_rest.emplace_back(item.value)});
}

void PagedDump::EndNode(std::string& out) {
  if (!stream_.node.empty())
    AppendStreamNode(stream_.node, limits_.has_short_back_lengths, stream_.budget, out);
  stream_.node.clear();
  stream_.bytes_of_node.clear();
  stream_.size = {};
}

void PagedDump::EndWhole(std::string& out) {
  if (whole_->type == cluster::Type::kJson) return AppendDumpedJson(JsonDocument(*whole_), out);
  cluster::Container all;
  cluster::MakeInView(*whole_, all);
  cluster::SmallCollection chunks(&all, whole_->type, {});
  std::string bytes = chunks.size() == 0 ? "" : cluster::WholeBytesOf(chunks);
  if (whole_->type == cluster::Type::kChunkedString) return AppendRdbString(bytes, out);
  if (!filter_.empty()) bytes = cluster::UniteFilters(std::move(filter_), bytes);
  AppendDumpedFilter(bytes, out);
}

bool PagedDump::End(std::string& out) {
  if (whole_) {
    EndWhole(out);
  } else if (!table_) {
    EndNode(out);
    cluster::SmallCollection rest(&stream_.rest, cluster::Type::kStream, {});
    AppendStreamEnd(FormOfStream(stream_.has_producers, limits_), rest, stream_.length,
                    stream_.first_id, out);
  }
  return items_left_ == 0;
}

}  // namespace cartwheel::server
