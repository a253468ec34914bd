// Reads a *packed* array: one that was written whole, with many numbers and nothing else. These lie
// in *runs*, items that never change and have kNumbersInRun numbers each, but for the last one.
//
//   item      name                                      text
//   a run     id, 0, 'r', index of its first number     the numbers, with commas between them
//   a *hole*  id, 0, 'x', index of a number             (nothing)
//
// An index has 6 bytes, big-endian. A number has the name that it would have as an element of its
// own. Its hole hides it, and all else is an element as in any array: a changed number gets a hole
// and an element. So concurrent changes merge as they do there.
//
// A run at an end goes with its last number. Holes outside of the runs mean nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/json/json_item.h"
#include "server/json/json_items.h"

namespace cartwheel::server {

class PackedArray {
 public:
  static JsonName NameOfRun(JsonId array, uint64_t index);
  static JsonName NameOfHole(JsonId array, uint64_t index);

  // `items` must outlive this object, and may be any items.
  PackedArray(JsonItems& items, JsonId id);

  uint64_t size() const { return end_index_ - first_index_ - holes_ + elements_; }
  // Whether the runs are the whole array.
  bool is_unchanged() const { return first_element_ == end_run_ && elements_ == 0; }
  // Appends the values from `first` to before `end`, which is at most the size. Their names live as
  // long as this object. Returns how many holes it has passed.
  uint64_t Slice(uint64_t first, uint64_t end, int depth, JsonNodes& out);

  // The indexes of the numbers in the runs, hidden or not.
  uint64_t first_index() const { return first_index_; }
  uint64_t end_index() const { return end_index_; }
  uint64_t CountHoles(uint64_t first_index, uint64_t end_index);
  std::vector<uint64_t> ListHoles(uint64_t first_index, uint64_t end_index);

 private:
  // How many holes and elements come before the number with this index.
  struct Border {
    uint64_t index;
    uint64_t holes;
    uint64_t elements;
  };

  void FindRuns(uint64_t first_run, const std::optional<cluster::Item>& last);
  void FindHolesAndElements(uint64_t end);
  uint64_t HolesBefore(uint64_t index);
  uint64_t NumbersBefore(const Border& border) const;
  Border BorderAt(uint64_t index);
  Border BorderBehind(uint64_t values, uint64_t likely_index);
  void AppendNumbers(uint64_t first_index, uint64_t end_index, const std::vector<uint64_t>& holes,
                     int depth, JsonNodes& out);

  JsonItems& items_;
  JsonId id_;
  uint64_t first_index_ = 0;
  uint64_t end_index_ = 0;
  // These three are ranks of items.
  uint64_t end_run_ = 0;
  uint64_t first_hole_ = 0;
  uint64_t first_element_ = 0;
  uint64_t holes_ = 0;  // of numbers in the runs
  uint64_t elements_ = 0;
  // A queue has all holes at its front, and all elements behind its runs. It needs no search.
  bool has_holes_among_numbers_ = false;
  bool has_elements_among_numbers_ = false;
  std::optional<Border> last_border_;
  std::map<uint64_t, std::string> names_;  // for each run that was read, those of its numbers
};

}  // namespace cartwheel::server
