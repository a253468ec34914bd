#include "server/search/words.h"

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <libstemmer.h>
#include <tuple>
#include <utf8proc.h>
#include <utility>

#include "server/text/text.h"
#include "storage/check.h"

namespace cartwheel::server {
namespace {

constexpr const char* kLanguages[] = {
    "english", "arabic",  "armenian",   "basque",  "catalan",   "danish",     "dutch",
    "finnish", "french",  "german",     "greek",   "hindi",     "hungarian",  "indonesian",
    "irish",   "italian", "lithuanian", "nepali",  "norwegian", "portuguese", "romanian",
    "russian", "serbian", "spanish",    "swedish", "tamil",     "turkish",    "yiddish"};

constexpr std::string_view kStopWords[] = {
    "a",   "an",    "and",  "are",   "as",    "at",   "be",   "but", "by",  "for",  "if",
    "in",  "into",  "is",   "it",    "no",    "not",  "of",   "on",  "or",  "such", "that",
    "the", "their", "then", "there", "these", "they", "this", "to",  "was", "will", "with"};
static_assert(std::ranges::is_sorted(kStopWords));

// Removes the first character of a text that is not empty. A byte that begins none is returned as
// a number below 0.
int32_t TakeCharacter(std::string_view& text) {
  const int32_t byte = static_cast<uint8_t>(text[0]);
  int32_t character = byte;
  utf8proc_ssize_t bytes = 1;
  if (byte >= 0x80) {
    bytes = utf8proc_iterate(reinterpret_cast<const uint8_t*>(text.data()), std::ssize(text),
                             &character);
  }
  if (bytes <= 0) character = byte - 0x100;
  text.remove_prefix(static_cast<size_t>(std::max<utf8proc_ssize_t>(bytes, 1)));
  return character;
}

using Characters = boost::container::small_vector<int32_t, 32>;

Characters CharactersOf(std::string_view text) {
  Characters characters;
  while (!text.empty()) characters.push_back(TakeCharacter(text));
  return characters;
}

// Takes at most 3^edits looks at the words, however long they are.
bool AreCharactersWithinEdits(std::span<const int32_t> a, std::span<const int32_t> b,
                              size_t edits) {
  const auto same = static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
  a = a.subspan(same);
  b = b.subspan(same);
  if (a.empty() || b.empty()) return a.size() + b.size() <= edits;
  if (edits == 0 || a.size() > b.size() + edits || b.size() > a.size() + edits) return false;
  return AreCharactersWithinEdits(a.subspan(1), b.subspan(1), edits - 1) ||
         AreCharactersWithinEdits(a.subspan(1), b, edits - 1) ||
         AreCharactersWithinEdits(a, b.subspan(1), edits - 1);
}

}  // namespace

void MakeLowerCase(std::string& text) {
  if (std::ranges::all_of(text, [](char c) { return c >= 0; })) {
    std::ranges::transform(text, text.begin(), Lower);
    return;
  }
  std::string lower;
  for (std::string_view rest = text; !rest.empty();) {
    const int32_t character = TakeCharacter(rest);
    uint8_t bytes[4] = {static_cast<uint8_t>(character)};
    const auto size = character < 0 ? 1 : utf8proc_encode_char(utf8proc_tolower(character), bytes);
    lower.append(reinterpret_cast<const char*>(bytes), static_cast<size_t>(size));
  }
  text = std::move(lower);
}

bool TakeWord(std::string_view& text, std::string& word) {
  word.clear();
  size_t at = 0;
  while (at < text.size()) {
    if (text[at] == '\\' && at + 1 < text.size()) {
      word += text[at + 1];
      at += 2;
    } else if (IsWordByte(text[at])) {
      const size_t begin = at;
      while (at < text.size() && IsWordByte(text[at])) ++at;
      word.append(text, begin, at - begin);
    } else if (word.empty()) {
      ++at;
    } else {
      break;
    }
  }
  text.remove_prefix(at);
  MakeLowerCase(word);
  return !word.empty();
}

std::string_view Trimmed(std::string_view text) {
  constexpr std::string_view kSpace = " \t\n\v\f\r";
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kSpace) + 1);
}

std::span<const std::string_view> DefaultStopWords() {
  return kStopWords;
}

std::optional<Language> LanguageNamed(std::string_view name) {
  const auto* const found = std::ranges::find_if(
      kLanguages, [name](std::string_view each) { return EqualsIgnoreCase(each, name); });
  if (found == std::end(kLanguages)) return std::nullopt;
  return static_cast<Language>(found - kLanguages);
}

std::string_view NameOf(Language language) {
  return kLanguages[std::to_underlying(language)];
}

Stemmers::Stemmers() = default;
Stemmers::~Stemmers() = default;

void Stemmers::Free::operator()(sb_stemmer* stemmer) const {
  sb_stemmer_delete(stemmer);
}

// The library trusts that it gets UTF-8.
std::string_view Stemmers::StemOf(std::string_view word, Language language) {
  constexpr size_t kLongestWord = 200;
  if (word.size() > kLongestWord) return word;
  for (std::string_view rest = word; !rest.empty();) {
    if (TakeCharacter(rest) < 0) return word;
  }
  auto& stemmer = of_language_.at(std::to_underlying(language));
  if (stemmer == nullptr)
    stemmer.reset(sb_stemmer_new(kLanguages[std::to_underlying(language)], "UTF_8"));
  storage::Check(stemmer != nullptr, "the library has a stemmer for each language");
  const sb_symbol* const stem =
      sb_stemmer_stem(stemmer.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                      static_cast<int>(word.size()));
  storage::Check(stem != nullptr, "there is memory for a stem");
  return {reinterpret_cast<const char*>(stem),
          static_cast<size_t>(sb_stemmer_length(stemmer.get()))};
}

bool AreWithinEdits(std::string_view a, std::string_view b, size_t edits) {
  constexpr size_t kLongestCharacter = 4;
  if (std::max(a.size(), b.size()) - std::min(a.size(), b.size()) > kLongestCharacter * edits)
    return false;
  return AreCharactersWithinEdits(CharactersOf(a), CharactersOf(b), edits);
}

bool FitsWildcard(std::string_view pattern, std::string_view word) {
  std::optional<std::pair<std::string_view, std::string_view>> behind_star;
  while (!word.empty()) {
    if (pattern.starts_with('*')) {
      pattern.remove_prefix(1);
      behind_star = {pattern, word};
      continue;
    }
    const bool is_any = pattern.starts_with('?');
    if (pattern.size() > 1 && pattern[0] == '\\') pattern.remove_prefix(1);
    const int32_t character = TakeCharacter(word);
    if (!pattern.empty() && (TakeCharacter(pattern) == character || is_any)) continue;
    if (!behind_star) return false;
    TakeCharacter(behind_star->second);
    std::tie(pattern, word) = *behind_star;
  }
  return pattern.find_first_not_of('*') == std::string_view::npos;
}

}  // namespace cartwheel::server
