// A JSON value on its way into a document. It is a tree of Boost.JSON, but each of its leaves is a
// string with the value's text (json_item.h). So a number keeps its digits.
#pragma once

#include <boost/json/value.hpp>
#include <expected>
#include <string_view>

#include "server/json/json_number.h"
#include "server/json/json_rules.h"

namespace cartwheel::server {

using JsonTree = boost::json::value;

// Accepts any bytes. Of two members with one name, the later value counts.
std::expected<JsonTree, JsonError> ParseJsonTree(std::string_view json, const JsonRules& rules);

// Returns the text of a leaf, or "{" or "[".
std::string_view TextOfTree(const JsonTree& tree);
// Applies a patch of RFC 7386.
void MergeIntoTree(JsonTree& tree, const JsonTree& patch);
// Rounds the arrays that have only numbers. Returns false if a number is too large.
bool RoundArrays(JsonTree& tree, FloatFormat format);

}  // namespace cartwheel::server
