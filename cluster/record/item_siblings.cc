#include "cluster/record/item_siblings.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace cartwheel::cluster {
namespace {

// Returns the expiry as a sort key in which "never" is the largest. Versions of a field that differ
// only in their expiry have the same time, and the one that expires last is shown.
ExpireAt LifeOf(const Element& element) {
  return element.expire_at == kNoExpiry ? INT64_MAX : element.expire_at;
}

}  // namespace

std::vector<ItemSiblings> FindSiblings(std::span<const Element> elements) {
  std::vector<Element> named;
  std::ranges::copy_if(elements, std::back_inserter(named), MayHaveSiblings);
  std::ranges::sort(named, [](const Element& a, const Element& b) {
    return std::tuple(a.name, b.hlc, LifeOf(b), b.dot) <
           std::tuple(b.name, a.hlc, LifeOf(a), a.dot);
  });
  std::vector<ItemSiblings> all;
  for (auto first = named.begin(); first != named.end();) {
    const auto end = std::find_if(first, named.end(),
                                  [&](const Element& each) { return each.name != first->name; });
    if (end - first > 1) all.push_back({.versions = {first, end}});
    first = end;
  }
  return all;
}

ItemSiblings* SiblingsNamed(std::span<ItemSiblings> all, std::string_view name) {
  const auto at = std::ranges::lower_bound(all, name, {}, &ItemSiblings::name);
  return at == all.end() || at->name() != name ? nullptr : &*at;
}

}  // namespace cartwheel::cluster
