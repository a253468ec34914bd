// Sorts the items of a large document, a slice at a time. Members are named by hashes. So in the
// order of the text, each slice would rewrite as many pages as it has members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/record/elements_change.h"

namespace cartwheel::server {

// Where an item lies in a text: its name, and then its value.
struct ItemInText {
  size_t at;
  uint32_t name_bytes;
  uint32_t value_bytes;

  std::string_view NameIn(std::string_view text) const { return text.substr(at, name_bytes); }
  std::string_view ValueIn(std::string_view text) const {
    return text.substr(at + name_bytes, value_bytes);
  }
};

class SortedItems {
 public:
  // `items` are in the order of their names.
  void Add(std::string_view text, std::span<const ItemInText> items);
  // Moves the first items, of about so many bytes, to the change.
  void MoveTo(cluster::ElementsChange& change, size_t bytes);
  bool empty() const { return runs_.empty(); }

 private:
  // Its items lie in small blocks, so that their memory goes as that of the document grows.
  struct Run {
    std::string_view first_name() const { return cluster::ByteReader(rest).Bytes(); }

    std::forward_list<std::string> blocks;  // for each item: bytes name, bytes value
    std::string_view rest;                  // of the first block
  };

  std::vector<Run> runs_;  // a heap, with the smallest first name on top
};

}  // namespace cartwheel::server
