// Chooses the form of a string or Bloom filter when some of its bytes change
// (docs/internals/versions.md: R18).
//
// A change of a plain value takes a fraction of the CPU, but each flush and backup writes that
// value whole. So a value of medium length stays plain only while a *credit* pays for those writes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/record/chunked_value.h"
#include "cluster/replica/replica.h"
#include "server/config/config.h"
#include "server/ops/concurrency.h"

namespace cartwheel::server {

class Chunking {
 public:
  // Both references must outlive this object.
  Chunking(cluster::Replica& store, const Config& config) : store_(store), config_(config) {}

  // Returns the length above which a value always goes into chunks, or UINT64_MAX if none may.
  uint64_t LongestPlain(cluster::Type type, Concurrency concurrency) const;

  // The key that an operation has spliced.
  struct Key {
    cluster::KeyRef ref;
    cluster::Value before;          // as the operation has seen it; empty if the key was absent
    cluster::ChunkedValue* chunks;  // nullptr unless the key is in chunks
  };
  // Replaces `change`, a kSplice, unless the key is plain and stays so. If the key stays in chunks,
  // its collection has the change.
  void ChooseForm(const Key& key, uint64_t longest_plain, int64_t now_us, cluster::Change& change);

 private:
  static constexpr uint64_t kFreeCredit = 16 << 20;

  uint64_t LongestShort() const;
  bool StaysPlain(const Key& key, const cluster::Splices& splices, uint64_t longest_plain,
                  int64_t now_us);
  bool PaysFor(uint64_t bytes, int64_t now_us);

  cluster::Replica& store_;
  const Config& config_;
  uint64_t credit_ = kFreeCredit;  // in bytes
  int64_t paid_at_us_ = 0;
  std::string store_key_;  // scratch, reused
};

// Returns the root of a key in chunks as the record that it would be if they were one version. Its
// context covers them. The version has a view of `bytes`, which are filled unless they are nullptr.
// Returns nullopt if a page is damaged.
std::optional<cluster::Container> AsOneRecord(cluster::Replica& store, const cluster::Loaded& root,
                                              std::string* bytes);

}  // namespace cartwheel::server
