#include "server/ops/json_source.h"

#include <utility>

namespace cartwheel::server {

JsonSource::JsonSource(std::string_view json, const JsonRules& rules, cluster::ExpireAt of_document,
                       uint64_t random)
    : ItemSource(cluster::Type::kJson, of_document),
      rules_(rules),
      editor_(document_, rules_, random) {
  unread = json;
}

std::expected<bool, std::string> JsonSource::Next(size_t bytes, int64_t /*now_ms*/,
                                                  cluster::ElementsChange& slice) {
  constexpr size_t kParsedForWritten = 4;  // these take about as long
  if (!unread.empty()) {
    const auto parsed = parser_.ParseSome(unread, kParsedForWritten * bytes);
    return parsed ? std::expected<bool, std::string>(true)
                  : std::unexpected(parsed.error().Reply(rules_));
  }
  if (!std::exchange(has_begun_items_, true)) {
    editor_.BeginDocument(parser_.tree(), bytes);
  } else if (!editor_.WriteMore()) {
    if (items_.empty()) return false;
    items_.MoveTo(slice, bytes);
    return true;
  }
  if (!document_.ok()) return std::unexpected(document_.error().Reply(rules_));
  editor_.MoveItemsTo(items_);
  if (editor_.has_written_all()) parser_.tree() = nullptr;
  return true;
}

}  // namespace cartwheel::server
