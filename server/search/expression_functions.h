// The functions of expressions: on numbers, texts, times and places.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "server/ops/geohash.h"
#include "server/search/search_value.h"
#include "server/text/or_error.h"

namespace cartwheel::server {

struct ExpressionFunction {
  std::string_view name;
  size_t least;  // arguments
  size_t most;
  // No argument is missing. An error goes on from the function's name. It is nullptr for `exists`
  // and `case`, which an Expression evaluates itself.
  OrError<SearchValue> (*call)(const SearchValue::List& arguments);
};

// Returns nullptr if there is none of that name, in any case.
const ExpressionFunction* FindExpressionFunction(std::string_view name);

// Reads "longitude,latitude". Returns nullopt unless that is a place on the map.
std::optional<GeoPlace> ParsePlace(std::string_view text);

}  // namespace cartwheel::server
