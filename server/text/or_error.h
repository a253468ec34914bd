// A result, or a text for the operator that says why there is none.
#pragma once

#include <expected>
#include <string>

namespace cartwheel::server {

template <typename T = void>
using OrError = std::expected<T, std::string>;

}  // namespace cartwheel::server
