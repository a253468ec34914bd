// The limits of search (docs/search.md). A request past one of them gets an error that names it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace cartwheel::server {

inline constexpr size_t kMostIndexes = 1000;
inline constexpr size_t kMostAliases = 10'000;
inline constexpr size_t kMostFields = 1024;
inline constexpr size_t kMostDimensions = 32'768;
// With these, linking one vector of many dimensions still takes only some milliseconds.
inline constexpr size_t kMostLinks = 256;
inline constexpr size_t kMostEfConstruction = 4096;
inline constexpr size_t kMostDefinitionBytes = 1 << 20;
inline constexpr size_t kMostRequestBytes = 8 << 20;
inline constexpr int kMostQueryLevels = 128;
// A slice judges at least one document by the whole query.
inline constexpr size_t kMostQueryParts = 65'536;
inline constexpr size_t kMostExpressionParts = 1024;
inline constexpr size_t kMostSteps = 1024;
inline constexpr size_t kMostGroupsOfRow = 10'000;
inline constexpr uint64_t kMostRows = 1'000'000;
inline constexpr size_t kMostCursors = 128;
inline constexpr size_t kMostRunningSearches = 64;  // further ones wait
inline constexpr size_t kMostSearchBytes = 256UL << 20;
inline constexpr std::string_view kTooLargeSearch =
    "ERR the search needs more than 256 MiB; ask for fewer rows or fields";

}  // namespace cartwheel::server
