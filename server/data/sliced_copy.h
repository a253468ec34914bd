// COPY, RENAME or MOVE of a large collection, as one small change a turn. It holds both keys, so
// other commands at this node see all of it or nothing.
//
// The source is deleted last. If the copy is cut short, the source is whole, and the destination
// may have a part.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/value.h"
#include "cluster/replica/local_store.h"

namespace cartwheel::server {

inline constexpr std::string_view kCopyFailed =
    "ERR the copy was given up, and the destination is deleted: one of the keys was evicted or "
    "flushed meanwhile, or could not be read or stored";

class SlicedCopy {
 public:
  // `keys`: source and destination. The source is `value`, and has so many items.
  SlicedCopy(cluster::LocalStore& store, std::span<const cluster::KeyRef> keys,
             const cluster::Value& value, uint64_t items, bool moves);

  struct Slice {
    size_t key = 0;
    cluster::Change change;
  };
  // Whether what the destination held is still being swept.
  bool MustWait();
  // Only while it is not over. The caller makes the change.
  Slice Next(int64_t now_ms);

  cluster::KeyRef ref(size_t key) const { return {databases_[key], names_[key]}; }
  bool is_over() const { return is_over_; }
  bool has_failed() const { return has_failed_; }

 private:
  uint64_t SizeOf(size_t key, int64_t now_ms);
  Slice GiveUp(int64_t now_ms);

  cluster::LocalStore& store_;
  std::array<cluster::Database, 2> databases_;
  std::array<std::string, 2> names_;
  std::array<cluster::PageWork::Hold, 2> holds_;
  cluster::Type type_;
  cluster::ExpireAt expire_at_;
  uint64_t items_;
  bool moves_;
  uint64_t copied_ = 0;
  bool has_begun_ = false;
  bool is_over_ = false;
  bool has_failed_ = false;
};

}  // namespace cartwheel::server
