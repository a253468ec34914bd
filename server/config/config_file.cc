#include "server/config/config_file.h"

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <glob.h>
#include <memory>

#include <fmt/format.h>

namespace cartwheel::server {
namespace {

void AppendUtf8(uint32_t code, std::string& out) {
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += static_cast<char>(0xc0 | code >> 6);
    out += static_cast<char>(0x80 | (code & 0x3f));
  } else if (code < 0x10000) {
    out += static_cast<char>(0xe0 | code >> 12);
    out += static_cast<char>(0x80 | (code >> 6 & 0x3f));
    out += static_cast<char>(0x80 | (code & 0x3f));
  } else {
    out += static_cast<char>(0xf0 | code >> 18);
    out += static_cast<char>(0x80 | (code >> 12 & 0x3f));
    out += static_cast<char>(0x80 | (code >> 6 & 0x3f));
    out += static_cast<char>(0x80 | (code & 0x3f));
  }
}

// Halves of pairs that stand alone, and a last odd byte, are nothing.
std::string FromUtf16(std::string_view bytes, bool big_endian) {
  std::string out;
  uint32_t high = 0;
  for (size_t i = 0; i + 1 < bytes.size(); i += 2) {
    const auto first = static_cast<uint8_t>(bytes[i]);
    const auto second = static_cast<uint8_t>(bytes[i + 1]);
    const uint32_t unit = big_endian ? first << 8U | second : second << 8U | first;
    if (unit >= 0xd800 && unit < 0xdc00) {
      high = unit;
    } else if (unit >= 0xdc00 && unit < 0xe000) {
      if (high != 0) AppendUtf8(0x10000 + ((high - 0xd800) << 10) + (unit - 0xdc00), out);
      high = 0;
    } else {
      AppendUtf8(unit, out);
      high = 0;
    }
  }
  return out;
}

}  // namespace

std::string InUtf8(std::string text) {
  if (text.starts_with("\xef\xbb\xbf")) return text.substr(3);
  const bool big_endian = text.starts_with("\xfe\xff");
  if (!big_endian && !text.starts_with("\xff\xfe")) return text;
  return FromUtf16(std::string_view(text).substr(2), big_endian);
}

std::expected<std::string, std::string> ReadConfigText(std::FILE* file, std::string_view name) {
  std::string text;
  std::array<char, 16UL << 10> buffer;
  for (size_t got = buffer.size(); got == buffer.size() && text.size() <= kMaxConfigBytes;) {
    got = std::fread(buffer.data(), 1, buffer.size(), file);
    text.append(buffer.data(), got);
  }
  if (std::ferror(file) != 0) {
    return std::unexpected(
        fmt::format("can't read config file '{}': {}", name, std::strerror(errno)));
  }
  if (text.size() > kMaxConfigBytes) {
    return std::unexpected(
        fmt::format("config file '{}' is larger than {} MiB", name, kMaxConfigBytes >> 20));
  }
  return InUtf8(std::move(text));
}

std::expected<std::string, std::string> ReadConfigFile(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rb"),
                                                             &std::fclose);
  if (!file) {
    return std::unexpected(
        fmt::format("can't open config file '{}': {}", path, std::strerror(errno)));
  }
  return ReadConfigText(file.get(), path);
}

std::vector<std::string> FilesMatching(const std::string& pattern) {
  if (pattern.find_first_of("*?[") == std::string::npos) return {pattern};
  glob_t found{};
  std::vector<std::string> files;
  if (glob(pattern.c_str(), 0, nullptr, &found) == 0) {
    files.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  }
  globfree(&found);
  return files;
}

}  // namespace cartwheel::server
