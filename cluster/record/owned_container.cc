#include "cluster/record/owned_container.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {

OwnedContainer::OwnedContainer(Container container) : container_(std::move(container)) {
  bytes_ = std::make_unique_for_overwrite<char[]>(BytesOf(container_));
  char* at = bytes_.get();
  const auto keep = [&at](std::string_view& bytes) {
    char* const end = PutBytes(bytes, at);
    bytes = {at, bytes.size()};
    at = end;
  };
  for (Version& version : container_.versions) keep(version.bytes);
  for (Element& element : container_.elements) {
    keep(element.name);
    keep(element.value);
  }
  if (!container_.paging) return;
  for (Page& page : container_.paging->pages) {
    for (Element& element : page.container.elements) {
      keep(element.name);
      keep(element.value);
    }
  }
}

}  // namespace cartwheel::cluster
