#include "server/ops/json_dump.h"

#include <utility>

#include "server/json/cbor.h"
#include "server/json/json_editor.h"
#include "server/json/json_printer.h"
#include "server/ops/payload_budget.h"
#include "server/ops/redis_dump.h"

namespace cartwheel::server {
namespace {

void AppendOfVersion0(ModuleReader& in, int depth, std::string& json) {
  enum : uint8_t {
    kNull = 1,
    kText = 2,
    kDouble = 4,
    kInteger = 8,
    kBoolean = 16,
    kObject = 32,
    kArray = 64,
    kMember = 128
  };
  in.Require(depth <= JsonRules::kDeepest && json.size() <= in.longest());
  const uint64_t tag = in.Number();
  switch (tag) {
    case kNull: json += "null"; return;
    case kText: return AppendJsonString(in.String(), json);
    case kDouble: json += JsonOfDouble(in.Double()); return;
    case kInteger: json += std::to_string(static_cast<int64_t>(in.Number())); return;
    case kBoolean: json += in.String() == "1" ? "true" : "false"; return;
    default: in.Require(tag == kObject || tag == kArray);
  }
  json += tag == kObject ? '{' : '[';
  for (uint64_t left = in.Number(); left > 0 && in.ok(); --left) {
    if (tag == kObject) {
      in.Require(in.Number() == kMember);
      AppendJsonString(in.String(), json);
      json += ':';
    }
    AppendOfVersion0(in, depth + 1, json);
    if (left > 1) json += ',';
  }
  json += tag == kObject ? '}' : ']';
}

std::optional<std::string> TextOfDumpedJson(ModuleReader& in) {
  std::string bytes;
  in.version() == 0 ? AppendOfVersion0(in, 0, bytes) : void(bytes = in.String());
  if (in.version() == 2 && in.Number() > 0) {  // the names of a search index
    in.String();
    in.String();
  }
  if (!in.TakeEnd()) return std::nullopt;
  if (in.version() == 4) return JsonOfCbor(bytes, in.longest());
  return bytes;
}

}  // namespace

void BeginDumpedJson(std::string& out) {
  AppendRdbLength(kJsonModule + 3, out += static_cast<char>(RdbObject::kModule));
}

void AppendDumpedJson(JsonDocument document, std::string& out) {
  std::string field(1, kModuleString);
  const std::string json = JsonOfNode(document, document.Root());
  PayloadBudget().Append(json, document.values(), field);
  out.append(field) += static_cast<char>(kModuleEnd);
}

// The limit is that of payload_budget.h, and not the option's: what has been dumped can be
// restored.
std::expected<cluster::ElementsChange, std::string> ReadDumpedJson(ModuleReader& in,
                                                                   size_t payload_bytes,
                                                                   uint64_t random,
                                                                   bool packs_arrays) {
  constexpr uint64_t kMostBesideText = 48;  // for each item
  const auto json = TextOfDumpedJson(in);
  if (!json) return std::unexpected(std::string(kDumpBadFormat));
  const JsonRules rules{
      .most_bytes = json->size() + kMostBesideText * (PayloadBudget::kFreeItems + payload_bytes),
      .packs_arrays = packs_arrays};
  const auto tree = ParseJsonTree(*json, rules);
  auto items = tree ? JsonEditor::NewDocument(*tree, rules, random) : std::unexpected(tree.error());
  if (items) return *std::move(items);
  return std::unexpected(items.error().text == JsonError::TooLarge(rules).text
                             ? std::string(kDumpTooManyItems)
                             : std::string(kDumpBadFormat) + ": " + items.error().text);
}

}  // namespace cartwheel::server
