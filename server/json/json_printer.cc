#include "server/json/json_printer.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

void AppendJsonString(std::string_view text, std::string& out) {
  constexpr std::string_view kEscaped = "\"\\\b\f\n\r\t";
  out += '"';
  for (;;) {
    const auto* const special =
        std::ranges::find_if(text, [](uint8_t c) { return c < ' ' || c == '"' || c == '\\'; });
    out.append(text.data(), static_cast<size_t>(special - text.begin()));
    if (special == text.end()) break;
    if (const size_t index = kEscaped.find(*special); index != std::string_view::npos) {
      out += {'\\', R"("\bfnrt)"[index]};
    } else {
      out.append("\\u00") += {"01"[*special / 16], "0123456789ABCDEF"[*special % 16]};
    }
    text = {special + 1, text.end()};
  }
  out += '"';
}

void JsonPrinter::Value(const JsonNode& node) {
  if (node.is_in_pieces()) return Value(document_.Whole(node));
  if (!HasRoomFor(node.text.size())) return;
  if (node.text[0] == '"') return AppendJsonString(node.string(), text_);
  if (!node.has_id()) return void(text_ += node.text);
  if (node.is_packed()) return Packed(node);
  JsonNodes children;
  document_.Children(node, children);
  if (node.is_array()) return Array(children);
  Open('{');
  for (const JsonNode& child : children) {
    Name(child.member());
    Value(child);
  }
  Close('}');
}

void JsonPrinter::Array(const JsonNodes& nodes) {
  Open('[');
  for (const JsonNode& node : nodes) {
    BeginEntry();
    Value(node);
  }
  Close(']');
}

// The text of a run is that of its numbers, unless these get lines.
void JsonPrinter::Packed(const JsonNode& array) {
  constexpr uint64_t kAtOnce = 4096;
  JsonNodes values;
  if (style_.newline.empty() && style_.indent.empty() && document_.HasOnlyRuns(array)) {
    document_.ItemsWithin(array, values);
    return Array(values);
  }
  Open('[');
  for (uint64_t first = 0; first < document_.SizeOf(array); first += kAtOnce) {
    values.clear();
    document_.Slice(array, first, first + kAtOnce, values);
    for (const JsonNode& value : values) {
      BeginEntry();
      Value(value);
    }
  }
  Close(']');
}

void JsonPrinter::Open(char bracket) {
  text_ += bracket;
  ++level_;
  has_entries_ = false;
}

void JsonPrinter::Name(std::string_view name) {
  if (!HasRoomFor(name.size() + style_.space.size())) return;
  BeginEntry();
  AppendJsonString(name, text_);
  text_ += ':';
  if (!style_.space.empty()) text_ += style_.space;
}

void JsonPrinter::Close(char bracket) {
  --level_;
  if (std::exchange(has_entries_, true)) BeginLine();
  text_ += bracket;
}

void JsonPrinter::BeginEntry() {
  if (std::exchange(has_entries_, true)) text_ += ',';
  BeginLine();
}

void JsonPrinter::BeginLine() {
  const size_t bytes = style_.newline.size() + level_ * style_.indent.size();
  if (bytes == 0 || !HasRoomFor(bytes)) return;
  text_ += style_.newline;
  for (size_t i = 0; i < level_; ++i) text_ += style_.indent;
}

bool JsonPrinter::HasRoomFor(uint64_t bytes) {
  if (text_.size() + bytes > most_bytes_) [[unlikely]]
    document_.Fail(JsonError::TooLongReply());
  return document_.ok();
}

std::string JsonOfNode(JsonDocument& document, const JsonNode& node) {
  JsonPrinter printer(document, UINT64_MAX);
  printer.Value(node);
  return std::move(printer.text());
}

}  // namespace cartwheel::server
