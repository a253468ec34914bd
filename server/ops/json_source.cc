#include "server/ops/json_source.h"

#include <utility>

namespace cartwheel::server {
namespace {

// To free a value takes about as long as to write so many bytes of items.
constexpr size_t kBytesOfFreedValue = 16;

// Frees values from the end of the tree, and counts `values` down. The tree is null after its last.
void FreeSome(JsonTree& tree, size_t& values) {
  auto* const object = tree.if_object();
  auto* const array = tree.if_array();
  while (object != nullptr ? !object->empty() : array != nullptr && !array->empty()) {
    if (values == 0) return;
    JsonTree& last = object != nullptr ? std::prev(object->end())->value() : array->back();
    FreeSome(last, values);
    if (!last.is_null()) return;
    object != nullptr ? void(object->erase(std::prev(object->end()))) : array->pop_back();
    values -= values > 0 ? 1 : 0;
  }
  tree = nullptr;
}

}  // namespace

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
    if (!parsed) Fail(parsed.error());
  } else if (!has_begun_items_ || !editor_.has_written_all()) {
    std::exchange(has_begun_items_, true) ? void(editor_.WriteMore())
                                          : editor_.BeginDocument(parser_.tree(), bytes);
    document_.ok() ? editor_.MoveItemsTo(items_) : Fail(document_.error());
  } else if (size_t values = bytes / kBytesOfFreedValue + 1; !parser_.tree().is_null()) {
    FreeSome(parser_.tree(), values);
  } else if (!editor_.FreeIds(bytes)) {
    if (!error_.empty()) return std::unexpected(error_);
    if (items_.empty()) return false;
    items_.MoveTo(slice, bytes);
  }
  return true;
}

// The error waits until the tree is freed.
void JsonSource::Fail(const JsonError& error) {
  error_ = error.Reply(rules_);
  unread = {};
  has_begun_items_ = true;
  editor_.GiveUpDocument();
}

}  // namespace cartwheel::server
