#include "server/config/event_classes.h"

namespace cartwheel::server {
namespace {

constexpr uint32_t kClassesOfA = 2 * kModuleEvents - 1;

}  // namespace

std::optional<uint32_t> ParseEventClasses(std::string_view letters) {
  uint32_t classes = 0;
  for (const char letter : letters) {
    const size_t bit = kEventLetters.find(letter);
    if (bit == std::string_view::npos && letter != 'A') return std::nullopt;
    classes |= letter == 'A' ? kClassesOfA : 1U << bit;
  }
  return classes;
}

std::string FormatEventClasses(uint32_t classes) {
  const bool has_all = (classes & kClassesOfA) == kClassesOfA;
  std::string letters = has_all ? "A" : "";
  if (has_all) classes &= ~kClassesOfA;
  for (size_t bit = 0; bit < kEventLetters.size(); ++bit) {
    if ((classes >> bit & 1) != 0) letters += kEventLetters[bit];
  }
  return letters;
}

}  // namespace cartwheel::server
