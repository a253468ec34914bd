#include "server/json/json_regex.h"

#include <algorithm>
#include <re2/re2.h>
#include <utility>

namespace cartwheel::server {
namespace {

// The memory of a program and of its automaton.
constexpr int64_t kMostBytesOfProgram = 1 << 20;
constexpr int64_t kMostBytesOfLarge = 8 << 20;  // for one that is rewritten

uint64_t StepsAtWorst(const RE2& compiled, std::string_view text) {
  constexpr uint64_t kInstructionsOfStep = 64;
  return text.size() * static_cast<uint64_t>(compiled.ProgramSize()) / kInstructionsOfStep;
}

// Returns what stands between the brackets of a class for the escape with this letter, or "". The
// classes are those of Unicode's Technical Standard 18. None ends with a single character, which
// would make a range with a hyphen behind it.
std::string_view UnicodeClassOf(char letter) {
  switch (letter) {
    case 'd': return R"(\p{Nd})";
    case 'D': return R"(\P{Nd})";
    case 's': return R"(\t-\r\x85\p{Z})";
    case 'S':
      return R"(\x00-\x08\x0e-\x1f\x21-\x84\x86-\x9f\xa1-\x{167f}\x{1681}-\x{1fff})"
             R"(\x{200b}-\x{2027}\x{202a}-\x{202e}\x{2030}-\x{205e}\x{2060}-\x{2fff})"
             R"(\x{3001}-\x{10ffff})";
    case 'w': return R"(\x{200c}\x{200d}\p{L}\p{M}\p{Nd}\p{Nl}\p{Pc})";
    case 'W':
      return R"(\x{1f300}-\x{1faff}\p{Pd}\p{Ps}\p{Pe}\p{Pi}\p{Pf}\p{Po}\p{No}\p{S}\p{Z}\p{C})";
    default: return "";
  }
}

std::string_view TakeCharacter(std::string_view& text) {
  const auto goes_on = [](uint8_t byte) { return (byte & 0xc0) == 0x80; };
  const std::string_view character(text.begin(),
                                   std::find_if_not(text.begin() + 1, text.end(), goes_on));
  text.remove_prefix(character.size());
  return character;
}

// Rewrites a pattern that RE2 has accepted.
class UnicodePattern {
 public:
  enum class Form : uint8_t {
    kPlain,
    kFramed,   // for the text of JsonRegex::Framed
    kOutline,  // one byte stands for each character or class, so only the size is of use
  };

  UnicodePattern(std::string_view pattern, Form form) : rest_(pattern), form_(form) {
    while (!rest_.empty()) TakePart();
    if (form == Form::kFramed) text = R"(\A(?:\C(?s:.)\C)*?(?:)" + text + ')';
  }

  std::string text;
  bool has_classes = false;
  bool has_borders = false;

 private:
  void TakePart() {
    static const RE2 repetition(R"(\{\d+(?:,\d*)?\})");
    if (rest_.starts_with("\\Q")) return TakeQuoted();
    if (rest_[0] == '\\') return TakeEscaped();
    if (rest_[0] == '[') return Add(TakeClass());
    if (rest_.starts_with("(?")) return void(text += TakeThrough(rest_.find_first_of(":)>")));
    re2::StringPiece braces(rest_.data(), rest_.size());
    if (rest_[0] == '{' && RE2::Consume(&braces, repetition))
      return void(text += TakeThrough(rest_.find('}')));
    const bool is_operator = std::string_view("()|*+?^$").contains(rest_[0]);
    is_operator ? void(text += TakeThrough(0)) : Add(TakeCharacter(rest_));
  }

  void TakeQuoted() {
    for (rest_.remove_prefix(2); !rest_.empty() && !rest_.starts_with("\\E");)
      Add(RE2::QuoteMeta(std::string(TakeCharacter(rest_))));
    TakeThrough(1);
  }

  void TakeEscaped() {
    const std::string_view escape = TakeEscape();
    const char letter = escape.substr(0, 2).back();
    has_borders |= letter == 'b' || letter == 'B';
    if (std::string_view("bBAz").contains(letter)) return void(text += escape);
    if (UnicodeClassOf(letter).empty()) return Add(escape);
    has_classes = true;
    Add(std::string(letter == 'W' ? "[^" : "[")
            .append(UnicodeClassOf(letter == 'W' ? 'w' : letter)) +
        ']');
  }

  std::string_view TakeEscape() {
    const char letter = rest_.substr(0, 2).back();
    const bool has_argument = letter == 'p' || letter == 'P' || letter == 'x';
    if (has_argument && rest_.substr(2).starts_with('{')) return TakeThrough(rest_.find('}'));
    if (has_argument) return TakeThrough(letter == 'x' ? 3 : 2);
    const size_t behind_octal = std::min(rest_.find_first_not_of("01234567", 1), size_t{4});
    return TakeThrough(std::max<size_t>(behind_octal - 1, 1));
  }

  // A bracket at the beginning of the class does not end it.
  std::string TakeClass() {
    static const RE2 named(R"(\[:\^?[a-z]+:\])");
    std::string all(TakeThrough(rest_.starts_with("[^") ? 1 : 0));
    for (bool is_first = true; !rest_.empty() && (is_first || rest_[0] != ']'); is_first = false) {
      re2::StringPiece name(rest_.data(), rest_.size());
      if (rest_[0] != '\\') {
        all += TakeThrough(rest_[0] == '[' && RE2::Consume(&name, named) ? rest_.find(']') : 0);
        continue;
      }
      const std::string_view escape = TakeEscape();
      const std::string_view unicode = UnicodeClassOf(escape.substr(0, 2).back());
      has_classes |= !unicode.empty();
      all += unicode.empty() ? escape : unicode;
    }
    return all += TakeThrough(0);
  }

  std::string_view TakeThrough(size_t last) {
    const std::string_view taken = rest_.substr(0, std::min(last, rest_.size()) + 1);
    rest_.remove_prefix(taken.size());
    return taken;
  }

  // Adds what matches one character. RE2 joins no alternatives that begin with a capture.
  void Add(std::string_view atom) {
    switch (form_) {
      case Form::kPlain: text += atom; return;
      case Form::kFramed: text.append(R"((?:\C)").append(atom).append(R"(\C))"); return;
      case Form::kOutline: text += "(x)"; return;
    }
  }

  std::string_view rest_;
  Form form_;
};

}  // namespace

JsonRegex::JsonRegex(JsonDocument& document, std::string_view pattern, const JsonRules& rules)
    : document_(document), stopwatch_us_(rules.stopwatch_us) {
  of_ascii_ = Compile(std::string(pattern), kMostBytesOfProgram);
  if (of_ascii_ == nullptr) return;
  const UnicodePattern unicode(pattern, UnicodePattern::Form::kPlain);
  has_classes_ = unicode.has_classes;
  has_borders_ = unicode.has_borders;
}

JsonRegex::~JsonRegex() = default;

// Returns nullptr after an error.
std::unique_ptr<RE2> JsonRegex::Compile(const std::string& pattern, int64_t most_bytes) {
  if (!document_.Spend(100 * pattern.size())) return nullptr;
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(most_bytes);
  auto compiled = std::make_unique<RE2>(pattern, options);
  if (!compiled->ok())
    document_.Fail({"SYNTAXERR", "bad regular expression: " + compiled->error().substr(0, 100)});
  document_.Spend(10 * static_cast<uint64_t>(std::max(compiled->ProgramSize(), 0)));
  return document_.ok() ? std::move(compiled) : nullptr;
}

bool JsonRegex::Matches(std::string_view text) {
  if (!document_.ok()) return false;
  // RE2's \s lacks the vertical tab.
  const auto is_known_to_re2 = [](uint8_t byte) { return byte < 0x80 && byte != '\v'; };
  if (!(has_classes_ || has_borders_) || std::ranges::all_of(text, is_known_to_re2))
    return Search(*of_ascii_, text);
  using enum UnicodePattern::Form;
  if (of_unicode_ == nullptr)
    of_unicode_ =
        Compile(UnicodePattern(of_ascii_->pattern(), has_borders_ ? kFramed : kPlain).text,
                kMostBytesOfLarge);
  return of_unicode_ != nullptr && Search(*of_unicode_, has_borders_ ? Framed(text) : text);
}

// Mostly RE2 takes each byte at once. If the states of its automaton outgrow their cache, it may
// take the whole program for each byte. It tells neither which it did, nor can it be stopped. So a
// search begins only if the command could afford the worst, and costs the time that it has taken.
bool JsonRegex::Search(const RE2& compiled, std::string_view text) {
  constexpr uint64_t kStepsOfMicrosecond = 10;
  const uint64_t most_steps = StepsAtWorst(compiled, text);
  if (most_steps > document_.steps_left() && !IsAffordable(text)) return false;
  const bool is_timed = stopwatch_us_ != nullptr && most_steps > kStepsOfMicrosecond;
  const int64_t began_us = is_timed ? stopwatch_us_() : 0;
  // Later versions of RE2 take Abseil's string_view, which Debian builds without a conversion from
  // std::string_view.
  const bool matches = RE2::PartialMatch({text.data(), text.size()}, compiled);
  const uint64_t taken =
      is_timed ? kStepsOfMicrosecond * static_cast<uint64_t>(stopwatch_us_() - began_us)
               : most_steps;
  return document_.Spend(std::min(taken, most_steps)) && matches;
}

// Most of a large program may be its classes, of which a byte takes only one branch.
bool JsonRegex::IsAffordable(std::string_view text) {
  if (outline_ == nullptr)
    outline_ = Compile(UnicodePattern(of_ascii_->pattern(), UnicodePattern::Form::kOutline).text,
                       kMostBytesOfLarge);
  if (outline_ != nullptr && StepsAtWorst(*outline_, text) > document_.steps_left())
    document_.FailForWork();
  return document_.ok();
}

// RE2's \b, ^ and $ look at one byte on either side. So each character is put between two bytes of
// ASCII that are of its kind.
std::string JsonRegex::Framed(std::string_view text) {
  std::string framed;
  framed.reserve(3 * text.size());
  while (!text.empty()) {
    const std::string_view character = TakeCharacter(text);
    const char frame = FrameOf(character);
    (framed += frame).append(character) += frame;
  }
  return framed;
}

char JsonRegex::FrameOf(std::string_view character) {
  static const RE2 of_word(std::string("[").append(UnicodeClassOf('w')) + ']');
  if (character.size() == 1) return character[0];
  uint32_t bytes = 0;
  for (const char byte : character) bytes = bytes << 8 | static_cast<uint8_t>(byte);
  const auto [known, is_new] = frames_.try_emplace(bytes);
  if (is_new)
    known->second = RE2::FullMatch({character.data(), character.size()}, of_word) ? 'a' : ' ';
  return known->second;
}

}  // namespace cartwheel::server
