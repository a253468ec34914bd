// The keys of an atomic block (a script or a transaction) as it sees them: what this node's replica
// holds, with the block's own changes on top.
//
// Nothing of an atomic block reaches the replica before it has ended. So it can be paused, stopped,
// or begin again, and nobody sees a part of it.
//
// A block changes most of its keys once, and does not look at them again. So the view only keeps a
// key's first change. It copies the stored key, and makes the change in that copy, when the block
// comes back to the key or is paused. Splices and expiries of a string add up to one such change,
// which Load shows on top of the stored bytes.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/owned_container.h"
#include "cluster/record/siblings.h"
#include "cluster/record/small_collection.h"
#include "cluster/record/value.h"
#include "cluster/replica/paged_collection.h"
#include "cluster/replica/replica.h"
#include "server/client/key_map.h"
#include "server/ops/concurrency.h"
#include "server/ops/key_event.h"
#include "server/ops/lane.h"

namespace cartwheel::server {

class KeyView {
 public:
  // What the block makes of a key: to be done in this order, which is the shortest that comes to
  // the same.
  struct Changed {
    cluster::KeyRef ref;
    std::span<const cluster::Change> changes;
    const cluster::Seen* seen = nullptr;  // nullptr: all that is there
  };

  // `replica` outlives it.
  explicit KeyView(cluster::Replica& replica) : replica_(replica) {}

  // Where Load has found a key.
  struct Found {
    const cluster::Loaded* stored = nullptr;      // the buffer, unless the view has the key itself
    const cluster::Container* changed = nullptr;  // a small collection that the view has

    std::span<const cluster::SiblingHead> siblings() const {
      return stored == nullptr ? std::span<const cluster::SiblingHead>() : stored->siblings;
    }
  };
  // As Replica::Load. The value is valid until the key changes here, or any key in the replica.
  cluster::Replica::Shown Load(const cluster::KeyRef& ref, int64_t now_ms, cluster::Loaded& buffer,
                               cluster::Items items, Found& found);
  // Returns the key's large collection, which keeps the block's changes of its items itself, or
  // nullptr if the key has none. `value` and `found` are what Load has just given for the key.
  cluster::PagedCollection* Paged(const cluster::KeyRef& ref, const cluster::Value& value,
                                  const Found& found);
  // Returns the key's collection if the block has changed it and it has many items or chunks, or
  // nullptr. Like a large collection it keeps further changes of its items itself, so that a
  // command does not cost as much as all items.
  cluster::SmallCollection* Grown(const cluster::KeyRef& ref);
  // As Grown, for a command that may change a collection which Load has just found packed in
  // `stored`. Its items stay packed for as long as the commands allow.
  cluster::SmallCollection* Packed(const cluster::KeyRef& ref, const cluster::Value& value,
                                   const cluster::Loaded& stored);
  // Whether the key is held, and not by this block.
  bool IsHeldByOther(const cluster::KeyRef& ref) const;
  // Of the next element that the block gives the key.
  uint64_t next_number(const cluster::KeyRef& ref) const;
  // The change may borrow a value that Load has returned.
  void Change(const cluster::KeyRef& ref, cluster::Change change, int64_t now_ms);
  // The key stays as it is now, whatever becomes of it in the store: the block is paused. What
  // others write meanwhile stands beside what it writes. A large collection is held instead.
  void Keep(const cluster::KeyRef& ref, int64_t now_ms);
  // Call this each time before the replica goes on while the block is paused. The view then needs
  // no more of the replica than the large collections, which it holds.
  void Pause(int64_t now_ms);
  // A view also lasts over turns without Pause, if its keys show nothing new. Then call this before
  // a key is used again. Returns false if work in the background has changed the key's pages.
  bool Resume(const cluster::KeyRef& ref);

  // Until it is called with nullptr, `on_load` hears of each key that is loaded.
  void TellLoads(std::function<void(const cluster::KeyRef&)> on_load) {
    on_load_ = std::move(on_load);
  }

  // Of the ids that the block's commands draw.
  void SetLane(Lane lane) { lane_ = lane; }
  Lane lane() const { return lane_; }
  void SetConcurrency(Concurrency concurrency) { concurrency_ = concurrency; }
  Concurrency concurrency() const { return concurrency_; }

  // Returns the keys that may differ from those of the replica.
  std::vector<cluster::KeyRef> keys() const;
  bool has_changes() const { return has_changes_; }
  // Call when a command has changed a collection that keeps its changes itself.
  void NoteChange() { has_changes_ = true; }
  // Call when such a command has failed halfway, as on a damaged page. Its edits cannot be taken
  // back, so the block has to end with this `error`, and make no change.
  void Spoil(std::string error) { spoiled_by_ = std::move(error); }
  const std::string& spoiled_by() const { return spoiled_by_; }  // empty if the view is sound
  // In the order in which the block came to the keys, which is the order in which blocked clients
  // are served. Only Clear may follow.
  std::vector<Changed> changes() const;
  // The keyspace notifications of the changes.
  Notices& notices() { return notices_; }
  const Notices& notices() const { return notices_; }
  void Clear();

 private:
  // A collection with the changes of the block.
  struct Changing {
    cluster::OwnedContainer container;  // it owns the bytes of what was stored
    uint64_t next_number = 1;
    std::string packed;  // the stored items, unless they are in `container`
    std::unique_ptr<cluster::SmallCollection> grown;  // of both, which no longer change then
  };
  struct Entry {
    // Until this is set, the entry has nothing but the key's first change.
    bool is_copied = false;
    std::optional<cluster::Value> value;  // its bytes are those below
    std::string bytes;
    mutable std::vector<cluster::Change> changes;  // changes() adds those of a grown collection
    std::optional<cluster::Seen> seen;
    std::unique_ptr<Changing> collection;             // while it is a small one
    std::unique_ptr<cluster::PagedCollection> paged;  // while it is the large one that is stored
    mutable std::vector<cluster::Change> with_paged;  // as changes() has made them
    std::unique_ptr<cluster::PageWork::Hold> hold;
  };
  Entry& EntryOf(const cluster::KeyRef& ref);
  std::optional<cluster::Value> ShowUncopiedString(const cluster::KeyRef& ref,
                                                   const cluster::Change& change, int64_t now_ms,
                                                   cluster::Loaded& buffer);
  void Copy(const cluster::KeyRef& ref, Entry& entry, int64_t now_ms);
  void CopyStored(const cluster::Value& value, const cluster::Loaded& stored, Entry& entry);
  static void Make(Entry& entry, cluster::Change change, int64_t now_ms);
  static void Put(Entry& entry, std::string bytes, cluster::ExpireAt expire_at, cluster::Type type,
                  int64_t now_ms);
  static void Expire(Entry& entry, cluster::ExpireAt expire_at);
  static void ChangeElements(Entry& entry, cluster::Change change, int64_t now_ms);
  static void Add(Entry& entry, int64_t delta, int64_t now_ms);

  cluster::Replica& replica_;
  KeyMap<Entry> entries_;
  std::vector<KeyMap<Entry>::value_type*> in_order_;  // the same, the oldest first
  size_t paused_with_ = 0;                            // the number of entries at the last pause
  bool has_changes_ = false;
  std::string spoiled_by_;
  Notices notices_;
  Lane lane_;
  Concurrency concurrency_ = Concurrency::kNone;
  std::function<void(const cluster::KeyRef&)> on_load_;
  cluster::Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::server
