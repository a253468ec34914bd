// What one client connection has seen of the keys it used last: of its acknowledged writes and of
// its reads. A read by the connection must show no less ("Session Guarantees for Weakly Consistent
// Replicated Data", Terry et al., 1994: read your writes, monotonic reads), and a blind write by it
// supersedes it.
//
// A key that was used too long ago is forgotten, and with it the promise: an older state may then
// be read, but nothing is lost. A connection that used no key costs nothing.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/record/container.h"
#include "cluster/record/own_writes.h"
#include "cluster/record/value.h"

namespace cartwheel::cluster {

class SessionContext {
 public:
  // Sessions that come back to a key do it soon.
  static constexpr size_t kMaxKeys = 256;
  // The keys' own bytes: 256 long ones must not take gigabytes for every connection. The last key
  // used is kept whatever its length.
  static constexpr size_t kMaxKeyBytes = 64UL << 10;

  SessionContext() = default;
  SessionContext(SessionContext&&) = default;
  SessionContext& operator=(SessionContext&&) = default;

  // Returns what the connection has seen of the key, or nullptr if the key is unknown or forgotten.
  // The pointer is valid until the next Learn. A key that is found becomes the last one used.
  const Seen* Find(const KeyRef& ref);
  // Joined with what is known: a connection never unlearns.
  void Learn(const KeyRef& ref, const Seen& seen);

  size_t size() const { return places_.size(); }

  // The connection's own writes, also to keys that are forgotten here.
  OwnWrites& writes() { return writes_; }
  const OwnWrites& writes() const { return writes_; }

  // The partitions in which the connection has reads under way that ask other owners. Those reads
  // may show more than this replica has, so later reads in these partitions have to ask too.
  struct Asking {
    PartitionSet partitions;
    bool keeps_from_reading_alone = false;
  };
  std::optional<Asking>& asking() { return asking_; }
  bool is_asking() const { return asking_.has_value(); }
  bool IsAsking(Partition partition) const { return asking_ && asking_->partitions[partition]; }

 private:
  using Place = uint16_t;
  // Entries form a circular list. Entry 0 holds no key: its `newer` is the oldest key's entry.
  struct Entry {
    Place newer = 0;
    Place older = 0;
    Database database = 0;
    uint64_t hash = 0;
    std::string key{};
    Seen seen{};
  };

  void Unlink(Place place);
  void MakeNewest(Place place);
  void ForgetOldest();
  Entry& Take(uint64_t hash);

  std::vector<Entry> entries_;
  std::vector<Place> free_;
  // By the key's hash. Of two keys that share one the later takes the place: the other is
  // forgotten early.
  boost::unordered_flat_map<uint64_t, Place> places_;
  size_t key_bytes_ = 0;
  OwnWrites writes_;
  std::optional<Asking> asking_;
};

}  // namespace cartwheel::cluster
