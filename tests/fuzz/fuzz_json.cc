// The input as JSON and as CBOR. A document that is accepted prints as JSON that gives the same
// document.
#include <cstdint>
#include <string>

#include "server/json/cbor.h"
#include "server/json/json_editor.h"
#include "server/json/json_printer.h"
#include "tests/canary.h"
#include "tests/fuzz/fuzzing.h"

namespace {

using namespace cartwheel::server;

std::optional<std::string> Printed(std::string_view json) {
  const JsonRules rules;
  const auto tree = ParseJsonTree(json, rules);
  const auto items =
      tree ? JsonEditor::NewDocument(*tree, rules, 1) : std::unexpected(tree.error());
  if (!items) return std::nullopt;
  JsonDocument document(*items);
  return JsonOfNode(document, document.Root());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  for (auto printed : {Printed(input), Printed(JsonOfCbor(input, 1 << 20).value_or(""))}) {
    if (!printed) continue;
    // The planted fault: no character is escaped.
    if (cartwheel::kIsCanary) std::erase(*printed, '\\');
    cartwheel::fuzz::Require(Printed(*printed) == printed, "a document prints as itself");
  }
  return 0;
}
