// The JSON commands that only read.
#include <algorithm>
#include <set>

#include "server/json/json_printer.h"
#include "server/ops/json_call.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

void PrintMatches(JsonCall& call, const JsonPath& path, bool is_legacy, JsonPrinter& printer) {
  const JsonNodes matches = call.search.Find(path);
  if (!is_legacy) return printer.Array(matches);
  matches.empty() ? call.document.Fail(call.search.Miss(path)) : printer.Value(matches[0]);
}

std::string_view* OptionOfStyle(std::string_view word, JsonPrinter::Style& style) {
  if (EqualsIgnoreCase(word, "indent")) return &style.indent;
  if (EqualsIgnoreCase(word, "newline")) return &style.newline;
  return EqualsIgnoreCase(word, "space") ? &style.space : nullptr;
}

// Returns false, after the reply, if the key does not exist.
bool HasKeyToMeasure(JsonCall& call, const JsonPath& path) {
  if (call.exists() || !(path.is_legacy || call.is_of_valkey())) return call.NeedKey();
  call.reply.Null();
  return false;
}

void AnswerSizes(JsonCall& call, JsonKind kind) {
  const JsonPath path = call.PathAt(1);
  if (!HasKeyToMeasure(call, path)) return;
  if (kind == JsonKind::kObject && path.is_legacy && !call.is_of_valkey() &&
      call.search.Find(path).empty())
    return call.reply.Null();
  call.AnswerEach(path, kind, [&call](const JsonNode& node) {
    call.reply.Integer(static_cast<int64_t>(node.has_id() ? call.document.SizeOf(node)
                                                          : call.document.BytesOfText(node) - 1));
  });
}

void ReplyLeafAsResp(JsonCall& call, const JsonNode& node) {
  if (node.kind() == JsonKind::kNull) return call.reply.Null();
  if (node.kind() == JsonKind::kBoolean)
    return call.reply.SimpleString(node.text == "true" ? "true" : "false");
  if (node.kind() == JsonKind::kString) return call.reply.Bulk(call.document.Whole(node).string());
  if (const auto integer = SignedJsonIntegerIn(node.text)) return call.reply.Integer(*integer);
  call.is_resp3() ? call.reply.Double(JsonDoubleIn(node.text)) : call.reply.Bulk(node.text);
}

void ReplyAsResp(JsonCall& call, const JsonNode& node) {
  if (!node.has_id()) return ReplyLeafAsResp(call, node);
  JsonNodes children;
  call.document.Children(node, children);
  call.reply.Array(1 + children.size() * (node.is_object() && !call.is_of_valkey() ? 2 : 1));
  call.reply.SimpleString(node.text.substr(0, 1));
  for (const JsonNode& child : children) {
    if (node.is_object() && call.is_of_valkey()) call.reply.Array(2);
    if (node.is_object()) call.reply.Bulk(child.member());
    ReplyAsResp(call, child);
  }
}

struct JsonMeasures {
  int64_t bytes = 0;
  int64_t fields = 0;
  int64_t depth = 0;

  void Add(JsonDocument& document, const JsonNode& node) {
    bytes += static_cast<int64_t>(document.BytesOfText(node) +
                                  (node.is_in_run ? 1 : node.name.size() + kBesideJsonItem));
    depth = std::max<int64_t>(depth, node.depth);
    JsonNodes children;
    document.Slice(node, 0, UINT64_MAX, children);
    fields += std::ssize(children);
    for (const JsonNode& child : children) Add(document, child);
  }
};

void AnswerMeasures(JsonCall& call, int64_t JsonMeasures::* measure) {
  const JsonPath path = call.PathAt(1);
  if (!call.exists() && call.is_of_valkey()) return call.reply.Null();
  if (!call.exists()) return path.is_legacy ? call.reply.Integer(0) : call.reply.Array(0);
  call.AnswerEach(path, std::nullopt, [&](const JsonNode& node) {
    JsonMeasures measures{.fields = node.has_id() ? 0 : 1};
    measures.Add(call.document, node);
    call.reply.Integer(measures.*measure);
  });
}

}  // namespace

// Several paths give an object. They count as legacy paths only if all of them are.
void JsonGet(JsonCall& call) {
  const Args args = call.op.args;
  JsonPrinter printer(call.document, call.in.max_string_bytes);
  boost::container::small_vector<std::string_view, 4> paths;
  bool is_legacy = true;
  for (size_t i = 1; i < args.size(); ++i) {
    const bool is_path = args[i].starts_with('$') || args[i].starts_with('.');
    if (std::string_view* const option =
            is_path ? nullptr : OptionOfStyle(args[i], printer.style())) {
      if (++i == args.size()) return call.Fail("SYNTAXERR", "syntax error");
      *option = args[i];
    } else if (is_path || !EqualsIgnoreCase(args[i], "noescape")) {
      is_legacy &= JsonPath::IsLegacy(paths.emplace_back(args[i]), call.op.rules);
    }
  }
  if (!call.exists()) return call.reply.Null();
  if (paths.size() <= 1) {
    PrintMatches(call, {paths.empty() ? "." : paths[0], call.op.rules}, is_legacy, printer);
    return call.reply.Bulk(printer.text());
  }
  std::set<std::string_view> printed;
  printer.Open('{');
  for (const std::string_view path : paths) {
    if (!printed.insert(path).second) continue;
    printer.Name(path);
    PrintMatches(call, {path, call.op.rules}, is_legacy, printer);
  }
  printer.Close('}');
  call.reply.Bulk(printer.text());
}

void JsonMGet(JsonCall& call) {
  const JsonPath path = call.PathAt(call.in.keys.size());
  const size_t began = call.reply.size();
  call.reply.Array(call.in.keys.size());
  for (size_t key = 0; key < call.in.keys.size() && call.HasRoom(began); ++key) {
    JsonCall one(call.op, call.in, call.out, key);
    JsonPrinter printer(one.document, call.in.max_string_bytes);
    if (one.exists() && call.in.values[key]->type == cluster::Type::kJson) {
      const JsonNodes matches = one.search.Find(path);
      if (!path.is_legacy) printer.Array(matches);
      if (path.is_legacy && !matches.empty()) printer.Value(matches[0]);
    }
    if (!one.ok()) return call.document.Fail(one.document.error());
    printer.text().empty() ? call.reply.Null() : call.reply.Bulk(printer.text());
  }
}

void JsonType(JsonCall& call) {
  const JsonPath path = call.PathAt(1);
  if (call.is_resp3()) call.reply.Array(1);
  if (!call.exists() || (path.is_legacy && call.search.Find(path).empty()))
    return call.reply.Null();
  call.AnswerEach(path, std::nullopt,
                  [&call](const JsonNode& node) { call.reply.Bulk(NameOfJsonType(node)); });
}

void JsonStrLen(JsonCall& call) {
  AnswerSizes(call, JsonKind::kString);
}

void JsonArrLen(JsonCall& call) {
  AnswerSizes(call, JsonKind::kArray);
}

void JsonObjLen(JsonCall& call) {
  AnswerSizes(call, JsonKind::kObject);
}

void JsonObjKeys(JsonCall& call) {
  const JsonPath path = call.PathAt(1);
  if (!HasKeyToMeasure(call, path)) return;
  if (path.is_legacy && call.search.Find(path).empty()) return call.reply.Null();
  call.AnswerEach(path, JsonKind::kObject, [&call](const JsonNode& object) {
    JsonNodes members;
    call.document.Children(object, members);
    call.reply.Array(members.size());
    for (const JsonNode& each : members) call.reply.Bulk(each.member());
  });
}

// The search ends before `stop`, and 0 stands for the array's end.
void JsonArrIndex(JsonCall& call) {
  const auto items = JsonEditor::NewDocument(call.TreeAt(2), call.op.rules, 0);
  const int64_t start = call.IntegerAt(3);
  const int64_t stop = call.IntegerAt(4);
  if (!items) call.document.Fail(items.error());
  if (!call.NeedKey()) return;
  JsonDocument wanted(*items);
  const JsonNode value = wanted.Root();
  call.AnswerEach(call.PathAt(1), JsonKind::kArray, [&](const JsonNode& array) {
    const auto size = static_cast<int64_t>(call.document.SizeOf(array));
    const auto border = [size](int64_t index) {
      return static_cast<uint64_t>(std::max<int64_t>(index < 0 ? index + size : index, 0));
    };
    JsonNodes elements;
    call.document.Slice(array, border(start), border(stop == 0 ? size : stop), elements);
    const auto found = std::ranges::find_if(elements, [&](const JsonNode& each) {
      return AreEqualJson(call.document, each, wanted, value, /*is_strict=*/true);
    });
    call.reply.Integer(found == elements.end()
                           ? -1
                           : static_cast<int64_t>(border(start)) + (found - elements.begin()));
  });
}

void JsonResp(JsonCall& call) {
  if (!call.exists()) return call.reply.Null();
  call.AnswerEach(call.PathAt(1), std::nullopt,
                  [&call](const JsonNode& node) { ReplyAsResp(call, node); });
}

void JsonDebugMemory(JsonCall& call) {
  AnswerMeasures(call, &JsonMeasures::bytes);
}

void JsonDebugFields(JsonCall& call) {
  AnswerMeasures(call, &JsonMeasures::fields);
}

void JsonDebugDepth(JsonCall& call) {
  AnswerMeasures(call, &JsonMeasures::depth);
}

}  // namespace cartwheel::server
