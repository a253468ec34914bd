// A regular expression of a filter. Its syntax is RE2's, and \w, \d, \s and \b know Unicode, as
// they do in Redis. Its work and its errors go to the document.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "server/json/json_document.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace cartwheel::server {

class JsonRegex {
 public:
  // The document must outlive this object.
  JsonRegex(JsonDocument& document, std::string_view pattern, const JsonRules& rules);
  ~JsonRegex();

  // Whether a part of `text` matches. `text` is UTF-8.
  bool Matches(std::string_view text);

 private:
  std::unique_ptr<re2::RE2> Compile(const std::string& pattern, int64_t most_bytes);
  bool Search(const re2::RE2& compiled, std::string_view text);
  bool IsAffordable(std::string_view text);
  std::string Framed(std::string_view text);
  char FrameOf(std::string_view character);

  JsonDocument& document_;
  int64_t (*stopwatch_us_)();
  bool has_classes_ = false;  // \w, \d or \s
  bool has_borders_ = false;  // \b
  // RE2's own classes are of ASCII, and a thousandth of the size. They serve a text of ASCII.
  std::unique_ptr<re2::RE2> of_ascii_;
  std::unique_ptr<re2::RE2> of_unicode_;  // nullptr until a text needs it, as is the next
  std::unique_ptr<re2::RE2> outline_;
  boost::unordered_flat_map<uint32_t, char> frames_;  // by the bytes of a character
};

}  // namespace cartwheel::server
