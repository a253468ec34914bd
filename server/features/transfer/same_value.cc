#include "server/features/transfer/same_value.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "cluster/record/hyperloglog.h"
#include "cluster/record/stream_item.h"
#include "server/json/json_document.h"
#include "server/ops/redis_dump.h"
#include "server/ops/stream_values.h"

namespace cartwheel::server {
namespace {

// Name, value, score and expiry.
using ComparedItem = std::tuple<std::string_view, std::string, cluster::ItemOrder, int64_t>;

bool AreSameStrings(std::string_view one, std::string_view other) {
  namespace hyperloglog = cluster::hyperloglog;
  if (one == other) return true;
  hyperloglog::Ranks ours{};
  hyperloglog::Ranks theirs{};
  return hyperloglog::IsOne(one) && hyperloglog::IsOne(other) && hyperloglog::JoinInto(one, ours) &&
         hyperloglog::JoinInto(other, theirs) && ours == theirs;
}

std::string ComparedInStream(const cluster::Item& item) {
  switch (cluster::PartOfStreamItem(item.name)) {
    case cluster::StreamPart::kGroup: return cluster::NameOfEntry(GroupIn(item).last_id);
    case cluster::StreamPart::kProducer:
    case cluster::StreamPart::kConsumer: return "";
    case cluster::StreamPart::kPending: return std::string(PendingIn(item).consumer);
    case cluster::StreamPart::kEntry: return std::string(EntryIn(item).fields);
    case cluster::StreamPart::kHead: return cluster::NameOfEntry(HeadIn(item).last_id);
  }
  return "";
}

// It stands for none, and has the entries that XNACK has given back.
bool IsConsumerWithoutName(std::string_view item) {
  const cluster::StreamName name = cluster::ReadStreamName(item);
  return name.part == cluster::StreamPart::kConsumer && name.text.empty();
}

std::vector<ComparedItem> ComparedItemsOf(const cluster::ElementsChange& collection) {
  using enum cluster::Type;
  const cluster::Type type = collection.type;
  std::vector<ComparedItem> items;
  for (const auto& put : collection.puts) {
    if (type == kStream && IsConsumerWithoutName(put.name)) continue;
    // Whether a dump has the producers depends on rdb-format.
    if (type == kStream && cluster::PartOfStreamItem(put.name) == cluster::StreamPart::kProducer)
      continue;
    items.emplace_back(type == kList ? "" : put.name,
                       type == kStream ? ComparedInStream({.name = put.name, .value = put.value})
                                       : std::string(put.value),
                       type == kSortedSet ? put.order : 0, put.expire_at);
  }
  if (type != kList) std::ranges::sort(items);
  return items;
}

}  // namespace

bool HoldSameValue(std::string_view one, std::string_view other) {
  constexpr size_t kLongestString = 1UL << 30;
  const auto without_footer = [](std::string_view payload) {
    return payload.substr(0, payload.size() - std::min(payload.size(), kDumpFooterBytes));
  };
  if (without_footer(one) == without_footer(other)) return true;
  const auto ours = DecodeRedisDump(one, kLongestString);
  const auto theirs = DecodeRedisDump(other, kLongestString);
  if (!ours || !theirs || ours->index() != theirs->index()) return false;
  if (const auto* const text = std::get_if<std::string>(&*ours))
    return AreSameStrings(*text, std::get<std::string>(*theirs));
  if (const auto* const filter = std::get_if<RestoredFilter>(&*ours))
    return filter->bytes == std::get<RestoredFilter>(*theirs).bytes;
  const auto& items = std::get<cluster::ElementsChange>(*ours);
  const auto& other_items = std::get<cluster::ElementsChange>(*theirs);
  if (items.type != other_items.type) return false;
  if (items.type != cluster::Type::kJson)
    return ComparedItemsOf(items) == ComparedItemsOf(other_items);
  JsonDocument document(items);
  JsonDocument other_document(other_items);
  return AreEqualJson(document, document.Root(), other_document, other_document.Root(),
                      /*is_strict=*/false);
}

}  // namespace cartwheel::server
