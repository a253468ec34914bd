// Configuration files as people really save them.
#pragma once

#include <cstddef>
#include <cstdio>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace cartwheel::server {

// A longer file is neither read nor written. It would hold half a million users; a wrong path such
// as /dev/zero gets there sooner.
inline constexpr size_t kMaxConfigBytes = 64UL << 20;

// The text in UTF-8, whatever Unicode it was saved in. The error names the file.
std::expected<std::string, std::string> ReadConfigFile(const std::string& path);
// Of an open file, whose name in errors is `name`.
std::expected<std::string, std::string> ReadConfigText(std::FILE* file, std::string_view name);

// A byte-order mark is no part of the text, and UTF-16, which Windows writes with one, becomes
// UTF-8.
std::string InUtf8(std::string text);

// Of `include`: the files that a pattern matches, sorted; a path without one as it is.
std::vector<std::string> FilesMatching(const std::string& pattern);

}  // namespace cartwheel::server
