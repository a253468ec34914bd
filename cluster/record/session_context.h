// What one client connection has seen of the keys that it used last, by its acknowledged writes and
// by its reads. A later read by the connection must not show an older state ("Session Guarantees
// for Weakly Consistent Replicated Data", Terry et al., 1994: read your writes, monotonic reads). A
// write by the connection that reads nothing first replaces the versions that it has seen.
//
// The key that was used longest ago is forgotten first. The connection may then read an older state
// of that key, but no data are lost. A connection that has used no key allocates no memory here.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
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
  // The most keys that are remembered. Few are enough: a client that uses a key again mostly does
  // so soon.
  static constexpr size_t kMaxKeys = 256;
  // The limit on the total length of the remembered keys, so that 256 long keys cannot take
  // gigabytes for every connection. The last key used is kept whatever its length.
  static constexpr size_t kMaxKeyBytes = 64UL << 10;

  SessionContext() = default;
  SessionContext(SessionContext&&) = default;
  SessionContext& operator=(SessionContext&&) = default;

  // Returns what the connection has seen of the key, or nullptr if the key is unknown or forgotten.
  // The pointer is valid until the next Learn. A key that is found becomes the last one used.
  const Seen* Find(const KeyRef& ref);
  // Adds `seen` to what the connection has already seen of the key, and makes the key the last one
  // used. Older keys are forgotten if a limit is exceeded.
  void Learn(const KeyRef& ref, const Seen& seen);
  // The same for a write that may yet be taken back. Learn confirms it. DropOpen forgets the key's
  // writes that are not confirmed, since later commands would wait for them in vain.
  void LearnOpen(const KeyRef& ref, const Seen& seen);
  void DropOpen(const KeyRef& ref);

  size_t size() const { return places_.size(); }

  // Returns the connection's own writes, including those to keys that this object has forgotten.
  OwnWrites& writes() { return writes_; }
  const OwnWrites& writes() const { return writes_; }

 private:
  using Place = uint16_t;
  // The entries form a circular list in the order of their last use. Entry 0 holds no key: its
  // `newer` is the entry of the oldest key, and its `older` that of the newest key.
  struct Entry {
    Place newer = 0;
    Place older = 0;
    Database database = 0;
    uint64_t hash = 0;
    std::string key{};
    Seen seen{};
    std::unique_ptr<Seen> confirmed{};  // nullptr if that is all of `seen`
  };

  Entry& newest() { return entries_[entries_.front().older]; }
  void Unlink(Place place);
  void MakeNewest(Place place);
  void ForgetOldest();
  Entry& Take(uint64_t hash);

  std::vector<Entry> entries_;
  std::vector<Place> free_;
  // Maps the hash of a key to the key's index in `entries_`. If two keys have the same hash, the
  // later key takes over the entry, and the earlier key is forgotten.
  boost::unordered_flat_map<uint64_t, Place> places_;
  size_t key_bytes_ = 0;
  OwnWrites writes_;
};

}  // namespace cartwheel::cluster
