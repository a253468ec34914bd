// The keys of a step (a script or a transaction) as it sees them: what this node's replica holds,
// with the step's own changes on top.
//
// Nothing of a step reaches the replica before it has ended. So it can be paused, stopped, or begin
// again, and nobody sees a part of it.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/siblings.h"
#include "cluster/record/value.h"
#include "cluster/replica/local_store.h"
#include "cluster/replica/paged_collection.h"
#include "server/session/key_map.h"

namespace cartwheel::server {

class KeyView {
 public:
  // What the step makes of a key: to be done in this order, which is the shortest that comes to the
  // same.
  struct Changed {
    cluster::KeyRef ref;
    std::span<const cluster::Change> changes;
    const cluster::Seen* seen = nullptr;  // nullptr: all that is there
  };

  // `store` outlives it.
  explicit KeyView(cluster::LocalStore& store) : store_(store) {}

  // As LocalStore's. The value's bytes are valid until the key changes here or anything does in the
  // store.
  std::expected<std::optional<cluster::Value>, cluster::ContainerFault> Read(
      const cluster::KeyRef& ref, int64_t now_ms, bool leaves_packed = false);
  // Of the last Read: all that is known of the key if it is a collection. Valid as its value.
  const cluster::Container* container() const { return container_; }
  // Its items, if it left them packed; else nullptr.
  const cluster::PackedElements* packed() const {
    return read_from_store_ ? store_.packed() : nullptr;
  }
  // Returns the large collection that the last Read found, which keeps the step's changes of its
  // items itself, or nullptr if it found none.
  cluster::PagedCollection* Paged(const cluster::KeyRef& ref, int64_t now_ms);
  // Whether the key is held, and not by this step.
  bool IsHeldByOther(const cluster::KeyRef& ref) const;
  // Of the next element that the step gives the key.
  uint64_t next_number(const cluster::KeyRef& ref) const;
  // Of the last Read, as LocalStore has them; none of a key that the step has changed.
  std::span<const cluster::SiblingHead> siblings_found() const;
  // The change may borrow what the last Read of another key returned.
  void Change(const cluster::KeyRef& ref, cluster::Change change, int64_t now_ms);
  // The key stays as it is now, whatever becomes of it in the store: the step is paused. What
  // others write meanwhile stands beside what it writes. A large collection is held instead.
  void Keep(const cluster::KeyRef& ref, int64_t now_ms);

  bool has_changes() const;
  // By key. Valid until the next call of anything else.
  std::vector<Changed> changes() const;
  void Clear();

 private:
  // A collection with the changes of the step.
  struct Changing {
    cluster::OwnedContainer base;  // the bytes of what was there
    cluster::Container container;
    uint64_t next_number = 1;
  };
  struct Entry {
    std::optional<cluster::Value> value;  // its bytes are those below
    std::string bytes;
    std::vector<cluster::Change> changes;
    std::optional<cluster::Seen> seen;
    std::unique_ptr<Changing> collection;             // while it is a small one
    std::unique_ptr<cluster::PagedCollection> paged;  // while it is the large one that is stored
    mutable std::vector<cluster::Change> with_paged;  // as changes() has made them
    std::unique_ptr<cluster::PageWork::Hold> hold;
  };
  Entry& EntryOf(const cluster::KeyRef& ref, int64_t now_ms);
  static void Put(Entry& entry, std::string bytes, cluster::ExpireAt expire_at, cluster::Type type,
                  int64_t now_ms);
  static void Expire(Entry& entry, cluster::ExpireAt expire_at);
  static void ChangeElements(Entry& entry, cluster::ElementsChange change, int64_t now_ms);
  static void Add(Entry& entry, int64_t delta, int64_t now_ms);

  cluster::LocalStore& store_;
  KeyMap<Entry> entries_;
  size_t changed_ = 0;

  bool read_from_store_ = false;
  const cluster::Container* container_ = nullptr;
};

}  // namespace cartwheel::server
