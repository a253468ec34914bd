// How a text becomes words, and which words a pattern stands for. Documents and queries go through
// the same functions, so they agree. Any bytes are accepted: those that are no UTF-8 stay as they
// are.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

struct sb_stemmer;

namespace cartwheel::server {

// All other bytes part words, unless a backslash stands before them.
constexpr bool IsWordByte(char c) {
  return c < 0 || c == '_' || (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

void MakeLowerCase(std::string& text);
// Removes the next word from `text`, and puts it into `word` in lower case. Returns false if there
// is none.
bool TakeWord(std::string_view& text, std::string& word);
std::string_view Trimmed(std::string_view text);

// Sorted.
std::span<const std::string_view> DefaultStopWords();

// An index into the list of the languages that have a stemmer.
enum class Language : uint8_t { kEnglish = 0 };
std::optional<Language> LanguageNamed(std::string_view name);
std::string_view NameOf(Language language);

class Stemmers {
 public:
  Stemmers();
  ~Stemmers();

  // The result is valid until the next call.
  std::string_view StemOf(std::string_view word, Language language);

 private:
  struct Free {
    void operator()(sb_stemmer* stemmer) const;
  };
  std::array<std::unique_ptr<sb_stemmer, Free>, 32> of_language_;
};

// Whether so many insertions, deletions and replacements of characters make the words equal.
bool AreWithinEdits(std::string_view a, std::string_view b, size_t edits);
// In the pattern, * stands for any characters and ? for one. A backslash protects the next one.
bool FitsWildcard(std::string_view pattern, std::string_view word);

}  // namespace cartwheel::server
