#include "cluster/wire/forward.h"

#include <algorithm>

namespace cartwheel::cluster {
namespace {

auto IsOf(const KeyRef& ref) {
  return [&ref](const SeenOfKeys::Named& each) {
    return each.database == ref.database && each.key == ref.key;
  };
}

}  // namespace

const Seen* SeenOfKeys::Find(const KeyRef& ref) const {
  const auto found = std::ranges::find_if(named, IsOf(ref));
  return found == named.end() ? nullptr : &found->seen;
}

void SeenOfKeys::Learn(const KeyRef& ref, const Seen& seen, bool is_only_key) {
  if (is_only_key) return of_only_key.Join(seen);
  const auto found = std::ranges::find_if(named, IsOf(ref));
  if (found != named.end()) return found->seen.Join(seen);
  if (named.size() < kMostNamed) named.push_back({ref.database, std::string(ref.key), seen});
}

}  // namespace cartwheel::cluster
