// COPY, RENAME or MOVE of a large collection, as one small change a turn.
//
// The items gather in a draft of the destination, which no command sees on any node. The last slice
// ends the draft, replaces what the destination held, and deletes the source, all in one commit. If
// the copy is cut short, both keys are as they were (docs/versions.md: R15).
#pragma once

#include <array>
#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/value.h"
#include "cluster/replica/replica.h"
#include "server/ops/key_event.h"

namespace cartwheel::server {

inline constexpr std::string_view kCopyFailed =
    "ERR the copy was given up, and changed nothing: one of the keys was evicted or flushed "
    "meanwhile, or could not be read or stored";

class SlicedCopy {
 public:
  // `keys`: source and destination, which it holds from now on. The source is `value`, and has so
  // many items.
  SlicedCopy(cluster::Replica& store, std::span<const cluster::KeyRef> keys,
             const cluster::Value& value, uint64_t items, bool moves);

  struct Part {
    size_t key = 0;
    cluster::Change change;
  };
  using Slice = boost::container::small_vector<Part, 2>;
  // Whether deleted items of the destination are still being swept.
  bool MustWait();
  // Only while it is not over. The caller makes the changes, in one commit. There are none if the
  // copy has failed.
  Slice Next(int64_t now_ms);

  cluster::KeyRef ref(size_t key) const { return {databases_[key], names_[key]}; }
  // The keyspace notifications that are due once the copy is made.
  Notices& notices() { return notices_; }
  bool is_over() const { return is_over_; }
  bool has_failed() const { return has_failed_; }

 private:
  bool IsDraftWhole();
  bool LoadSource(int64_t now_ms, cluster::Loaded& root);
  Slice End();
  Slice GiveUp(int64_t now_ms);

  cluster::Replica& store_;
  std::array<cluster::Database, 2> databases_;
  std::array<std::string, 2> names_;
  std::array<cluster::PageWork::Hold, 2> holds_;
  cluster::Type type_;
  cluster::ExpireAt expire_at_;
  uint64_t items_;
  bool moves_;
  uint64_t copied_ = 0;
  cluster::Dot reached_{};  // the draft has this dot if the last slice was stored
  Notices notices_;
  bool is_over_ = false;
  bool has_failed_ = false;
};

}  // namespace cartwheel::server
