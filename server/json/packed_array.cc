#include "server/json/packed_array.h"

#include <algorithm>
#include <ranges>

#include "cluster/base/encoding.h"
#include "server/json/json_position.h"

namespace cartwheel::server {
namespace {

constexpr size_t kIndexBytes = 6;
constexpr size_t kIndexAt = kJsonIdBytes + 2;
constexpr char kOfRun = 'r';
constexpr char kOfHole = 'x';

JsonName NameWithIndex(JsonId array, char kind, uint64_t index) {
  char rest[2 + kIndexBytes] = {0, kind};
  cluster::StoreBig<kIndexBytes>(index, rest + 2);
  return JsonName(array, {rest, sizeof(rest)});
}

std::optional<uint64_t> IndexInName(std::string_view name, char kind) {
  if (name.size() != kIndexAt + kIndexBytes || !IsOfPackedArray(name) || name[kIndexAt - 1] != kind)
    return std::nullopt;
  return cluster::LoadBig<kIndexBytes>(name.data() + kIndexAt);
}

}  // namespace

JsonName PackedArray::NameOfRun(JsonId array, uint64_t index) {
  return NameWithIndex(array, kOfRun, index);
}

JsonName PackedArray::NameOfHole(JsonId array, uint64_t index) {
  return NameWithIndex(array, kOfHole, index);
}

// ---- where the items are

// Looks at neighbouring items one after the other, so that few pages are loaded.
PackedArray::PackedArray(JsonItems& items, JsonId id) : items_(items), id_(id) {
  const uint64_t first = items.CountBefore(JsonName(id).get(), /*with_equal=*/true);
  const uint64_t end = std::max(first, items.CountBefore(JsonName(id + 1).get()));
  end_run_ = first_element_ = end;
  const auto last = first < end ? items.At(end - 1) : std::nullopt;
  if (!last || IndexInName(last->name, kOfRun)) {
    FindRuns(first, last);
    return;
  }
  end_run_ = std::clamp(items.CountBefore(NameOfHole(id, 0).get()), first, end);
  FindRuns(first, first < end_run_ ? items.At(end_run_ - 1) : std::nullopt);
  FindHolesAndElements(end);
}

// The indexes span no more runs than there are, so that no walk takes longer than its items.
void PackedArray::FindRuns(uint64_t first_run, const std::optional<cluster::Item>& last) {
  const auto of_last = last ? IndexInName(last->name, kOfRun) : std::nullopt;
  if (!of_last) return;
  const auto commas = static_cast<uint64_t>(std::ranges::count(JsonNode::Of(*last, 0).text, ','));
  first_index_ = *of_last - std::min(*of_last, (end_run_ - first_run - 1) * kNumbersInRun);
  end_index_ = *of_last + std::min(commas + 1, kNumbersInRun);
}

void PackedArray::FindHolesAndElements(uint64_t end) {
  const auto is_hole_at_front = [this](uint64_t rank) {
    const auto hole = items_.At(rank);
    return hole && IndexInName(hole->name, kOfHole) == first_index_ + rank - end_run_;
  };
  const bool begins_with_hole = is_hole_at_front(end_run_);
  first_element_ = std::clamp(items_.CountBefore(JsonName(id_, "\1").get()), end_run_, end);
  elements_ = end - first_element_;
  first_hole_ = end_run_;
  uint64_t end_hole = first_element_;
  has_holes_among_numbers_ =
      first_hole_ < end_hole && !(begins_with_hole && is_hole_at_front(end_hole - 1));
  if (elements_ > 0 && first_index_ < end_index_) {
    const auto element = items_.At(first_element_);
    has_elements_among_numbers_ =
        element && element->name < JsonName(id_, JsonPositions(end_index_ - 1).Next()).get();
  }
  if (has_holes_among_numbers_) {
    first_hole_ = items_.CountBefore(NameOfHole(id_, first_index_).get());
    end_hole = items_.CountBefore(NameOfHole(id_, end_index_).get());
  }
  holes_ = std::min(end_hole - std::min(first_hole_, end_hole), end_index_ - first_index_);
}

uint64_t PackedArray::HolesBefore(uint64_t index) {
  if (holes_ == 0 || !has_holes_among_numbers_) return std::min(holes_, index - first_index_);
  if (last_border_ && last_border_->index == index) return last_border_->holes;
  const uint64_t rank = items_.CountBefore(NameOfHole(id_, index).get());
  return std::min({rank - std::min(rank, first_hole_), holes_, index - first_index_});
}

uint64_t PackedArray::CountHoles(uint64_t first_index, uint64_t end_index) {
  const uint64_t before = HolesBefore(first_index);
  return std::max(HolesBefore(end_index), before) - before;
}

std::vector<uint64_t> PackedArray::ListHoles(uint64_t first_index, uint64_t end_index) {
  std::vector<uint64_t> holes;
  const uint64_t first = first_hole_ + HolesBefore(first_index);
  items_.Range(first, first_hole_ + HolesBefore(end_index), [&holes](const cluster::Item& hole) {
    if (const auto index = IndexInName(hole.name, kOfHole)) holes.push_back(*index);
  });
  return holes;
}

// ---- from a rank to an index

uint64_t PackedArray::NumbersBefore(const Border& border) const {
  return border.index - first_index_ - border.holes;
}

PackedArray::Border PackedArray::BorderAt(uint64_t index) {
  if (last_border_ && last_border_->index == index) return *last_border_;
  uint64_t rank = first_element_;
  if (has_elements_among_numbers_)
    rank = items_.CountBefore(JsonName(id_, JsonPositions(index).Next()).get());
  return last_border_.emplace(index, HolesBefore(index),
                              std::min(rank - std::min(rank, first_element_), elements_));
}

// Returns the border behind so many of the array's values. The search gallops from `likely_index`,
// since changed numbers and appended elements move no number.
PackedArray::Border PackedArray::BorderBehind(uint64_t values, uint64_t likely_index) {
  uint64_t low = first_index_;
  uint64_t high = end_index_;
  uint64_t index = std::max<uint64_t>(likely_index, 1) - 1;
  for (uint64_t step = 1; low < high; step *= 2) {
    index = std::clamp(index, low, high - 1);
    const Border border = BorderAt(index);
    const bool is_early = NumbersBefore(border) + border.elements < values;
    is_early ? low = index + 1 : high = index;
    const uint64_t middle = low + (high - low) / 2;
    step = std::min(step, end_index_);
    index =
        is_early ? std::min(index + step, middle) : std::max(index - std::min(index, step), middle);
  }
  Border border{low, HolesBefore(low), 0};
  border.elements = std::min(values - std::min(values, NumbersBefore(border)), elements_);
  return border;
}

// ---- values

uint64_t PackedArray::Slice(uint64_t first, uint64_t end, int depth, JsonNodes& out) {
  const Border from = BorderBehind(first, first_index_ + first);
  const Border to = BorderBehind(end, from.index + end - first);
  uint64_t first_index = from.index;
  // The value behind a long stretch of holes must cost no more than another one.
  const uint64_t short_stretch = has_holes_among_numbers_ ? kNumbersInRun : 0;
  if (to.holes > from.holes + short_stretch && to.index > from.index) {
    const auto indexes = std::views::iota(from.index, to.index);
    const auto shown = std::ranges::partition_point(indexes, [&](uint64_t index) {
      return HolesBefore(index + 1) - from.holes == index + 1 - from.index;
    });
    first_index = shown == indexes.end() ? to.index : *shown;
  }
  const auto holes =
      to.holes > from.holes ? ListHoles(first_index, to.index) : std::vector<uint64_t>();
  const auto numbers_at = std::ssize(out);
  AppendNumbers(first_index, to.index, holes, depth, out);
  const auto elements_at = std::ssize(out);
  items_.Range(first_element_ + from.elements, first_element_ + to.elements,
               [&](const cluster::Item& item) { out.push_back(JsonNode::Of(item, depth)); });
  if (numbers_at < elements_at && elements_at < std::ssize(out)) {
    const JsonNodes both(out.begin() + numbers_at, out.end());
    const auto elements = both.begin() + (elements_at - numbers_at);
    std::ranges::merge(both.begin(), elements, elements, both.end(), out.begin() + numbers_at, {},
                       &JsonNode::name, &JsonNode::name);
  }
  return holes.size();
}

void PackedArray::AppendNumbers(uint64_t first_index, uint64_t end_index,
                                const std::vector<uint64_t>& holes, int depth, JsonNodes& out) {
  auto hole = holes.begin();
  for (uint64_t run = first_index - first_index % kNumbersInRun;
       std::max(run, first_index) < end_index; run += kNumbersInRun) {
    const auto item = items_.Find(NameOfRun(id_, run).get());
    if (!item) continue;
    std::string_view rest = JsonNode::Of(*item, depth).text;
    for (uint64_t index = run; index < first_index; ++index) TakeFirstNumber(rest);
    JsonPositions positions(std::max(run, first_index));
    std::string& names = names_[run];
    for (uint64_t index = std::max(run, first_index);
         index < std::min(run + kNumbersInRun, end_index); ++index) {
      const std::string_view number = TakeFirstNumber(rest);
      const std::string_view position = positions.Next();
      while (hole != holes.end() && *hole < index) ++hole;
      if (number.empty() || (hole != holes.end() && *hole == index)) continue;
      const size_t name_bytes = kJsonIdBytes + position.size();
      if (names.empty()) names.resize(kNumbersInRun * name_bytes);
      char* const name = &names[(index - run) * name_bytes];
      cluster::StoreBig<kJsonIdBytes>(id_, name);
      position.copy(name + kJsonIdBytes, position.size());
      out.push_back(
          {.name = {name, name_bytes}, .text = number, .depth = depth, .is_in_run = true});
    }
  }
}

}  // namespace cartwheel::server
