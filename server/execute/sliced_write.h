// A command that writes a large collection whole, as one small change a turn: COPY, RENAME, MOVE,
// or JSON.SET of a document.
//
// The items gather in a draft of the destination, which no command sees on any node. The last slice
// ends the draft, replaces what the destination held, and deletes the source of a move, all in one
// commit. If the command is cut short, its keys are as they were (docs/internals/versions.md: R15).
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "cluster/record/value.h"
#include "cluster/replica/replica.h"
#include "server/client/reply.h"
#include "server/ops/item_source.h"
#include "server/ops/key_event.h"

namespace cartwheel::server {

inline constexpr Failure kSlicesGivenUp = {
    "TRYAGAIN the command was given up, and changed nothing: one of its keys was evicted, flushed "
    "or moved meanwhile, or could not be read or stored, or a node did not answer",
    Status::kRetry};

// About how many bytes of items one slice has.
inline size_t BytesOfSlice(const cluster::PageStore& pages) {
  return pages.slice() * pages.page_bytes();
}

class SlicedWrite {
 public:
  // It holds the keys from now on. The last one is the destination. If it `moves`, the first goes.
  SlicedWrite(cluster::Replica& store, std::span<const cluster::KeyRef> keys,
              std::unique_ptr<ItemSource> source, bool moves);

  struct Part {
    size_t key = 0;
    cluster::Change change;
  };
  using Slice = boost::container::small_vector<Part, 2>;
  // Whether deleted items of the destination are still being swept.
  bool MustWait();
  // Only while it is not over. The caller makes the changes, in one commit. There are none if the
  // write has failed, or if its source has reached no items yet.
  Slice Next(int64_t now_ms);

  cluster::KeyRef ref(size_t key) const { return {keys_[key].database, keys_[key].name}; }
  ItemSource& source() { return *source_; }
  // The keyspace notifications that are due once the write is made.
  Notices& notices() { return notices_; }
  bool is_over() const { return is_over_; }
  // The reply, if the write has failed.
  const std::optional<Reply>& failure() const { return failure_; }

 private:
  struct HeldKey {
    HeldKey(cluster::PageWork& work, const cluster::KeyRef& ref)
        : database(ref.database), name(ref.key), hold(work, ref) {}

    cluster::Database database;
    std::string name;
    cluster::PageWork::Hold hold;
  };

  size_t destination() const { return keys_.size() - 1; }
  bool IsDraftWhole();
  Slice End();
  Slice GiveUp(int64_t now_ms);
  Slice Fail(Reply error);

  cluster::Replica& store_;
  std::deque<HeldKey> keys_;
  std::unique_ptr<ItemSource> source_;
  bool moves_;
  bool has_draft_ = false;
  cluster::Dot reached_{};  // the draft has this dot if the last slice was stored
  Notices notices_;
  bool is_over_ = false;
  std::optional<Reply> failure_;
};

}  // namespace cartwheel::server
