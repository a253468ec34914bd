// The items of a large document, for the slices of a JSON.SET. Its whole text is parsed before the
// first item, since a later member replaces an earlier one of its name. Then all items are made,
// the tree is freed, and the items are handed out in the order of their names.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/json/json_editor.h"
#include "server/ops/item_source.h"

namespace cartwheel::server {

class JsonSource final : public ItemSource {
 public:
  // `random` is as for a JsonEditor.
  JsonSource(std::string_view json, const JsonRules& rules, cluster::ExpireAt of_document,
             uint64_t random);

  std::expected<bool, std::string> Next(size_t bytes, int64_t now_ms,
                                        cluster::ElementsChange& slice) override;

 private:
  void Fail(const JsonError& error);

  JsonRules rules_;
  JsonTreeParser parser_{rules_};
  bool has_begun_items_ = false;
  const cluster::ElementsChange no_items_{};
  JsonDocument document_{no_items_};
  JsonEditor editor_;
  SortedItems items_;
  std::string error_;
};

}  // namespace cartwheel::server
