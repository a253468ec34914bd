// A value in a row of a search, and the row. Rows travel between nodes in the encoding of this
// file.
#pragma once

#include <compare>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "resp/reply_writer.h"

namespace cartwheel::server {

class SearchValue {
 public:
  // The document lacks the field, and a reply leaves it out. A null is a value.
  struct Missing {};
  struct Null {};
  using List = std::vector<SearchValue>;

  SearchValue() = default;
  SearchValue(Null null) : it_(null) {}
  SearchValue(double number) : it_(number) {}
  SearchValue(std::string text) : it_(std::move(text)) {}
  SearchValue(List list) : it_(std::move(list)) {}

  bool is_missing() const { return std::holds_alternative<Missing>(it_); }
  bool is_null() const { return std::holds_alternative<Null>(it_); }
  bool has_value() const { return !is_missing() && !is_null(); }
  // Each returns nullptr if the value is of another kind.
  const double* number() const { return std::get_if<double>(&it_); }
  const std::string* text() const { return std::get_if<std::string>(&it_); }
  const List* list() const { return std::get_if<List>(&it_); }

  // Returns the number, also that which a text spells.
  std::optional<double> AsNumber() const;
  size_t memory_bytes() const;

  // A total order: by kind, and then by value.
  std::weak_ordering operator<=>(const SearchValue& other) const;
  bool operator==(const SearchValue& other) const { return (*this <=> other) == 0; }

  // A number is written as a string.
  void Write(resp::ReplyWriter& reply) const;
  void Encode(cluster::ByteWriter& out) const;
  static SearchValue Decode(cluster::ByteReader& in, int depth = 0);

 private:
  std::variant<Missing, Null, double, std::string, List> it_;
};

// One value for each column of a request.
using SearchRow = SearchValue::List;

size_t MemoryBytesOf(const SearchRow& row);
// An integer in full, and any other number with twelve digits.
std::string FormatSearchNumber(double number);

}  // namespace cartwheel::server
