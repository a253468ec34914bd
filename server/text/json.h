// Helpers for the JSON that the server writes about itself, with Boost.JSON.
#pragma once

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <string_view>

namespace cartwheel::server {

using JsonObject = boost::json::object;

// Returns a string in UTF-8. A byte that is no part of UTF-8 is shown as redis-cli shows it: \xe9.
boost::json::value JsonText(std::string_view text);

// Of a std::optional.
boost::json::value JsonNumber(const auto& number) {
  return number ? boost::json::value(*number) : nullptr;
}

boost::json::value JsonList(const auto& items, auto json_of) {
  boost::json::array list;
  for (const auto& item : items) list.emplace_back(json_of(item));
  return list;
}

}  // namespace cartwheel::server
