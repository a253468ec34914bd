#include "cluster/record/item_siblings.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace cartwheel::cluster {

std::vector<ItemSiblings> FindSiblings(std::span<const Element> elements) {
  std::vector<Element> named;
  std::ranges::copy_if(elements, std::back_inserter(named), MayHaveSiblings);
  std::ranges::sort(named, [](const Element& a, const Element& b) {
    return std::tie(a.name, b.hlc, b.dot) < std::tie(b.name, a.hlc, a.dot);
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
