// The terms of one document in their order, as *tokens* of 32 bits. They serve phrases, scores and
// the removal of the document.
#pragma once

#include <cstdint>
#include <span>

#include "server/search/dictionary.h"

namespace cartwheel::server {

// The two highest bits of a token. The others are a TermId, or for kField a FieldId.
enum class TokenKind : uint8_t {
  kWord,   // it has the next position
  kStem,   // of the word before it
  kTag,    // or any other term without a position
  kField,  // the next value of a field begins
};

using Token = uint32_t;

constexpr Token TokenOf(TokenKind kind, uint32_t number) {
  return static_cast<uint32_t>(kind) << 30 | number;
}
constexpr TokenKind KindOfToken(Token token) {
  return static_cast<TokenKind>(token >> 30);
}
constexpr uint32_t NumberInToken(Token token) {
  return token << 2 >> 2;
}

// Calls `each(term, field, position)` for all terms. No phrase spans two values of one field.
void ForEachTerm(std::span<const Token> tokens, const auto& each) {
  constexpr uint32_t kGapBetweenValues = 100;
  FieldId field = UINT16_MAX;
  uint32_t position = 0;
  for (const Token token : tokens) {
    if (KindOfToken(token) == TokenKind::kField) {
      position += field == NumberInToken(token) ? kGapBetweenValues : 0;
      field = static_cast<FieldId>(NumberInToken(token));
      continue;
    }
    position += KindOfToken(token) == TokenKind::kWord ? 1 : 0;
    each(NumberInToken(token), field, position);
  }
}

}  // namespace cartwheel::server
