#include "cluster/record/shown_dots.h"

#include <algorithm>

namespace cartwheel::cluster {

DotList SessionDots(const Context& session) {
  DotList dots;
  for (const Context::Interval& interval : session.intervals()) {
    dots.push_back({interval.actor, interval.last});
  }
  return dots;
}

DotList DotsOfVersions(const Container& container) {
  DotList dots;
  dots.reserve(container.versions.size() + container.elements.size());
  for (const Version& version : container.versions) dots.push_back(version.dot);
  for (const Element& element : container.elements) dots.push_back(element.dot);
  return dots;
}

DotList DotsShownBy(const Container& container) {
  // In a root, an interval may end with a write to a page that has not come with the root. That
  // write must not count as received (docs/internals/versions.md: R8).
  if (container.paging) return DotsOfVersions(container);
  DotList dots = SessionDots(container.context);
  const DotList live = DotsOfVersions(container);
  dots.insert(dots.end(), live.begin(), live.end());
  std::ranges::sort(dots);
  dots.erase(std::ranges::unique(dots).begin(), dots.end());
  return dots;
}

}  // namespace cartwheel::cluster
