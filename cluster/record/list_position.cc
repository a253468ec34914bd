#include "cluster/record/list_position.h"

#include <algorithm>
#include <optional>

#include "cluster/base/encoding.h"
#include "cluster/record/element.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

constexpr size_t kPathWord = sizeof(uint64_t);
constexpr size_t kPathDot = 2 * kPathWord;
constexpr size_t kPathStep = kPathWord + kPathDot;
// The distance between new places in a second or later step of a path. It leaves room for 2^23
// insertions in a row at one point, or for 40 insertions that each halve the remaining gap.
constexpr uint64_t kFurtherDistance = uint64_t{1} << 40;

struct PathStep {
  uint64_t place = 0;
  Dot dot;
  auto operator<=>(const PathStep&) const = default;
};

// Returns step number `level` of the element's path, or nullopt if the path is shorter or `element`
// is nullptr. An element without a real dot gets the largest dot here. It shares its place with no
// other item, and so paths that are built on this step stay behind it whichever dot it gets later.
std::optional<PathStep> StepOf(const Element* element, size_t level) {
  const size_t offset = level * kPathStep;
  if (element == nullptr || offset > element->name.size()) return std::nullopt;
  const char* const at = element->name.data() + offset;
  const uint64_t place = level == 0 ? element->order : LoadBig<kPathWord>(at - kPathWord);
  if (offset < element->name.size()) {
    return PathStep{place, {ActorId{LoadBig<kPathWord>(at)}, LoadBig<kPathWord>(at + kPathWord)}};
  }
  return PathStep{place, IsNew(*element) ? Dot{ActorId{UINT64_MAX}, UINT64_MAX} : element->dot};
}

void AppendPathWord(uint64_t word, std::string& path) {
  char bytes[kPathWord];
  StoreBig<kPathWord>(word, bytes);
  path.append(bytes, kPathWord);
}

void AppendPathDot(Dot dot, std::string& path) {
  AppendPathWord(static_cast<uint64_t>(dot.actor), path);
  AppendPathWord(dot.number, path);
}

}  // namespace

std::strong_ordering ComparePositions(const Element& a, const Element& b) {
  for (size_t level = 0;; ++level) {
    const std::optional<PathStep> of_a = StepOf(&a, level);
    const std::optional<PathStep> of_b = StepOf(&b, level);
    if (of_a != of_b || !of_a) return of_a <=> of_b;
  }
}

bool IsPath(std::string_view name) {
  return name.size() % kPathStep == 0 || IsWholePath(name);
}

bool IsWholePath(std::string_view name) {
  return name.size() % kPathStep == kPathDot;
}

std::string WholePathOf(const Element& element) {
  std::string name(element.name);
  if (IsWholePath(name) || IsNew(element)) return name;
  AppendPathDot(IsPlanted(Mutation::kPlacesWithoutDots) ? Dot{} : element.dot, name);
  return name;
}

// Follows the path of `before`, step by step, until a level has room for `count` places. If
// `before` has no more steps and there is still no room, the path gets a step with the place 0. No
// item's path ends with that place, so a deeper level always has room before `behind`.
PositionsBetween::PositionsBetween(const Element* before, const Element* behind, uint64_t count) {
  for (size_t level = 0;; ++level) {
    const std::optional<PathStep> low = StepOf(before, level);
    const std::optional<PathStep> high = StepOf(behind, level);
    const PathStep from = low.value_or(PathStep{});
    const uint64_t until = high ? high->place : UINT64_MAX;
    distance_ = (until - from.place) / (count + 1);
    if (distance_ > 0) {
      if (!low || !high)
        distance_ = std::min(distance_, level == 0 ? kPlaceStep : kFurtherDistance);
      place_ = low ? from.place + distance_ : high ? until - count * distance_ : kMiddlePlace;
      return;
    }
    AppendPathWord(from.place, path_);
    AppendPathDot(from.dot, path_);
    if (high != from) behind = nullptr;
  }
}

PositionsBetween::Position PositionsBetween::Next() {
  const uint64_t place = place_;
  place_ += distance_;
  if (path_.empty()) return {.order = place, .name = {}};
  Position position{.order = LoadBig<kPathWord>(path_.data()), .name = path_.substr(kPathWord)};
  AppendPathWord(place, position.name);
  return position;
}

}  // namespace cartwheel::cluster
