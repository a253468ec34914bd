// A JSON value on its way into a document. It is a tree of Boost.JSON, but each of its leaves is a
// string with the value's text (json_item.h). So a number keeps its digits. An array of many
// numbers has a leaf for each run of them (packed_array.h), with a comma before each number.
#pragma once

#include <boost/json/value.hpp>
#include <expected>
#include <memory>
#include <string_view>

#include "server/json/json_number.h"
#include "server/json/json_rules.h"

namespace cartwheel::server {

using JsonTree = boost::json::value;

// Accepts any bytes. Of two members with one name, the later value counts.
std::expected<JsonTree, JsonError> ParseJsonTree(std::string_view json, const JsonRules& rules);

// The same for a text that is parsed in parts. Only JsonEditor::BeginDocument takes its tree, which
// has two more forms. A long string is an array with a leaf for each piece, which begins with the
// first mark. A small object or array within a large one is *folded* into a leaf that begins with
// the second, since as a tree it would take five times its text.
inline constexpr char kMarkOfPiece = '+';
inline constexpr char kMarkOfFolded = '#';
class JsonTreeParser {
 public:
  // `rules` must outlive this object.
  explicit JsonTreeParser(const JsonRules& rules);
  ~JsonTreeParser();

  // Parses about so many bytes from the front of `rest`, and removes them. All of the text that is
  // left must be in `rest`.
  std::expected<void, JsonError> ParseSome(std::string_view& rest, size_t bytes);
  // Only when no text is left. Each of its values can be freed alone.
  JsonTree& tree();

 private:
  class Parser;
  friend std::expected<JsonTree, JsonError> ParseJsonTree(std::string_view json,
                                                          const JsonRules& rules);

  std::unique_ptr<Parser> parser_;
};

// Returns the text of a leaf, or "{" or "[".
std::string_view TextOfTree(const JsonTree& tree);
bool HasRuns(const JsonTree& tree);
bool HasPieces(const JsonTree& tree);
// Makes a tree of a folded leaf again.
void Unfold(JsonTree& leaf);
// Gives an array with runs a leaf for each number instead.
void UnpackRuns(JsonTree& tree);
// Applies a patch of RFC 7386.
void MergeIntoTree(JsonTree& tree, const JsonTree& patch);
// Rounds the arrays that have only numbers. Returns false if a number is too large.
bool RoundArrays(JsonTree& tree, FloatFormat format);

}  // namespace cartwheel::server
