// The items of a collection that is too large to be written in one turn (sliced_write.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "cluster/record/elements_change.h"

namespace cartwheel::server {

class ItemSource {
 public:
  ItemSource(cluster::Type of_items, cluster::ExpireAt of_collection)
      : type(of_items), expire_at(of_collection) {}
  virtual ~ItemSource() = default;

  // Does the work of about so many bytes, and adds the next items to `slice`, if it has reached
  // any. Returns false, and adds none, if there are no more. An error is the text of a reply, or ""
  // if the items are lost.
  virtual std::expected<bool, std::string> Next(size_t bytes, int64_t now_ms,
                                                cluster::ElementsChange& slice) = 0;

  const cluster::Type type;
  const cluster::ExpireAt expire_at;
  // The bytes of the request that the source has yet to read. Its owner keeps them valid.
  std::string_view unread{};
};

}  // namespace cartwheel::server
