// Takes the signs, words and quotations of a query from its front. After the first error the text
// is empty, so each loop over it ends.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/search/query.h"

namespace cartwheel::server {

class QueryScanner {
 public:
  // The text and the options must outlive this object.
  QueryScanner(std::string_view text, const Query::Options& options)
      : size_(text.size()), rest_(text), options_(options) {}

  // These skip space, and the punctuation that has no meaning. Peek returns 0 at the end.
  char Peek();
  bool IsAt(std::string_view signs);
  bool Take(std::string_view signs);
  void Expect(std::string_view signs);
  bool IsAtWord();

  // These skip only space.
  bool TakeNext(std::string_view signs);
  // Returns the text between the quotes that come next, with its backslashes.
  std::string_view TakeQuotation();
  // Returns the words up to `]`, each with the value of its parameter.
  std::vector<std::string> TakeBracket();
  // Returns a number or another word that ends at a space or a bracket, or a parameter's value.
  std::string TakeValue();

  // These skip nothing.
  bool TakeAdjacent(char sign);
  std::string TakeName();  // without its backslashes; may be empty
  std::string_view TakeParameter();

  struct Tag {
    std::string text;
    std::optional<TermPattern::Kind> kind;
  };
  // Takes one alternative within the braces of a tag.
  Tag TakeTag();

  void Fail(std::string_view why = "Syntax error");
  void FailWith(std::string reply);
  bool ok() const { return error_.empty(); }
  const std::string& error() const { return error_; }

 private:
  bool HasMeaning() const;
  bool IsAtQuote() const;
  void SkipSpace();

  size_t size_;
  std::string_view rest_;
  const Query::Options& options_;
  size_t end_of_word_ = SIZE_MAX;  // the size of `rest_` behind the last word
  std::string error_;
};

std::string WithoutBackslashes(std::string_view text);

}  // namespace cartwheel::server
