// Writes values of a document as JSON.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "server/json/json_document.h"

namespace cartwheel::server {

void AppendJsonString(std::string_view text, std::string& out);

class JsonPrinter {
 public:
  struct Style {
    std::string_view indent{};
    std::string_view newline{};
    std::string_view space{};
  };

  // The document must outlive this object. It gets an error if the text becomes longer than
  // `most_bytes`.
  JsonPrinter(JsonDocument& document, uint64_t most_bytes)
      : document_(document), most_bytes_(most_bytes) {}

  Style& style() { return style_; }
  void Value(const JsonNode& node);
  void Array(const JsonNodes& nodes);
  // These write an object. A value follows each name.
  void Open(char bracket);
  void Name(std::string_view name);
  void Close(char bracket);

  std::string& text() { return text_; }

 private:
  void Packed(const JsonNode& array);
  void BeginEntry();
  void BeginLine();
  bool HasRoomFor(uint64_t bytes);

  JsonDocument& document_;
  uint64_t most_bytes_;
  Style style_;
  std::string text_;
  size_t level_ = 0;
  bool has_entries_ = false;
};

std::string JsonOfNode(JsonDocument& document, const JsonNode& node);

}  // namespace cartwheel::server
