// The input as a path in both dialects. Its matches are replaced or removed, which must leave no
// item behind.
#include <cstdint>
#include <string>

#include "cluster/record/small_collection.h"
#include "server/json/json_editor.h"
#include "server/json/json_printer.h"
#include "server/json/json_search.h"
#include "tests/canary.h"
#include "tests/fuzz/fuzzing.h"

namespace {

using namespace cartwheel;
using namespace cartwheel::server;

cluster::ElementsChange ItemsOf(std::string_view json) {
  return JsonEditor::NewDocument(ParseJsonTree(json, {}).value(), {}, 1).value();
}

void Change(std::string_view path, const JsonRules& rules, bool removes) {
  static const auto kFirst =
      ItemsOf(R"({"a":[1,2.5,{"a":{"b":"x"},"b":[[],[null]]}],"b":{"a":{"a":true}},"":"ab"})");
  static const JsonTree kValue = ParseJsonTree(R"({"a":{"b":[1]}})", {}).value();
  cluster::SmallCollection items(nullptr, cluster::Type::kJson, {});
  for (const auto& put : kFirst.puts) items.Put({put.name, put.value});
  JsonDocument document(items);
  JsonNodes matches = JsonSearch(document, rules).Find({path, rules});
  // The planted fault: a value is replaced twice.
  if (!kIsCanary) DropRepeats(matches);
  JsonEditor editor(document, rules, 2);
  for (const JsonNode& node : matches)
    removes&& node.depth > 0 ? void(editor.Remove(node)) : editor.Replace(node, kValue);
  if (editor.Finish()) editor.MakeIn(items);
  JsonDocument changed(items);
  fuzz::Require(ItemsOf(JsonOfNode(changed, changed.Root())).puts.size() == items.size(),
                "each item belongs to the document");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  Change({reinterpret_cast<const char*>(data), size}, {.is_of_valkey = size % 3 == 0},
         size % 2 == 0);
  return 0;
}
