// The limits of JSON documents, and the errors of commands on them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace cartwheel::server {

struct JsonRules {
  // No document is deeper, whatever the options say. Walks through a document are recursive.
  static constexpr int kDeepest = 512;
  // A string that is longer than the first lies in pieces of the second size.
  static constexpr size_t kLongestWholeString = 1UL << 20;
  static constexpr size_t kPieceBytes = 64UL << 10;

  uint64_t most_bytes = 512UL << 20;  // of a document's items
  int most_depth = kDeepest;
  bool is_of_valkey = false;   // the dialect (docs/types.md)
  bool packs_arrays = true;    // and long strings; false while a member has release 0.4
  bool moves_elements = true;  // false while another node may change them
  // It times regular expressions. Without one, each counts for the most that it may take.
  int64_t (*stopwatch_us)() = nullptr;
};

struct JsonError {
  std::string_view code;  // Valkey's; Redis says ERR for all but WRONGTYPE
  std::string text;

  static JsonError TooLarge(const JsonRules& rules) {
    return {"LIMIT", "the document would take more than " + std::to_string(rules.most_bytes) +
                         " bytes (json.max-document-size)"};
  }
  static JsonError TooDeep(const JsonRules& rules) {
    return {"LIMIT", "the document would be deeper than " + std::to_string(rules.most_depth) +
                         " levels (json.max-path-limit)"};
  }
  static JsonError TooLongReply() {
    return {"LIMIT", "the reply would be longer than proto-max-bulk-len"};
  }
  std::string Reply(const JsonRules& rules) const {
    return std::string(rules.is_of_valkey || code == "WRONGTYPE" ? code : "ERR") + ' ' + text;
  }
};

}  // namespace cartwheel::server
