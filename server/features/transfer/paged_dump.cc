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
    : limits_(limits),
      cleared_(cluster::DecodeCleared(root.paging->cleared)),
      drafts_(cluster::DecodeDrafts(root.paging->cleared)),
      eras_(root),
      filter_(filter) {}

void PagedDump::Hide(cluster::Container& page) const {
  cluster::DropCleared(page, cleared_);
  if (!drafts_.empty() || eras_.hides_any())
    cluster::DropIf(page,
                    [this](cluster::Dot dot) { return drafts_.Covers(dot) || eras_.Hides(dot); });
}

void PagedDump::Count(cluster::Container& page) {
  Hide(page);
  for (size_t i = 0; i < items_.size(); ++i) {
    cluster::SmallCollection items(&page, cluster::kCollectionTypes[i], {});
    items_[i] += items.size();
    if (items.type() == cluster::Type::kChunkedString) has_anchor_ |= items.Find("").has_value();
    if (items.type() == cluster::Type::kStream)
      items.ForEach([this](const cluster::Item& item) { CountOfStream(item); });
  }
  const cluster::ExpireAt due = cluster::FieldsDue(page);
  if (due != cluster::kNoExpiry && (!has_expiring_fields() || due < first_expiry_))
    first_expiry_ = due;
}

void PagedDump::CountOfStream(const cluster::Item& item) {
  const cluster::StreamPart part = cluster::PartOfStreamItem(item.name);
  stream_.has_producers |= part == cluster::StreamPart::kProducer;
  if (part != cluster::StreamPart::kEntry) return;
  const StreamEntry entry = EntryIn(item);
  if (stream_.length++ == 0) stream_.first_id = entry.id;
  while (!stream_.size.Add(entry)) stream_.size = {};
  if (stream_.size.entries == 1) ++stream_.nodes;
}

std::string PagedDump::Begin(bool with_field_expiries) {
  const auto is_shown = [this](cluster::Type type) {
    if (!filter_.empty()) return type == cluster::Type::kChunkedFilter;
    return items_[shown_] > 0 && (type != cluster::Type::kChunkedString || has_anchor_);
  };
  while (shown_ < items_.size() && !is_shown(cluster::kCollectionTypes[shown_])) ++shown_;
  std::string out;
  if (shown_ == items_.size()) return out;
  const cluster::Type type = cluster::kCollectionTypes[shown_];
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
        .Begin(items_[shown_], out);
  }
  return out;
}

void PagedDump::Append(cluster::Container& page, std::string& out) {
  Hide(page);
  cluster::SmallCollection(&page, cluster::kCollectionTypes[shown_], {})
      .ForEach([&](const cluster::Item& item) {
        --items_[shown_];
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
  return items_[shown_] == 0;
}

}  // namespace cartwheel::server
