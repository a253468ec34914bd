// The options of a write to one key, and its effect.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/hlc.h"
#include "cluster/record/page_range.h"
#include "cluster/record/siblings.h"
#include "cluster/record/term.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

// Marks the writes to string keys of one partition as parts of one decision, that is, of a command
// that runs under a term (term.h). `number` comes from Promises::Draw. It is 0 if the writes are
// not part of a decision.
struct Decision {
  Partition partition = 0;
  DecisionNumber number = 0;
};

// Which owners may change a key's expiry without knowing of this write (docs/internals/versions.md:
// R17).
enum class Rivals : uint8_t {
  kNone,
  kFar,      // the owners in other regions, until this write's copy reaches them
  kUnheard,  // owners that are cut off, for as long as that lasts
};

struct WriteOptions {
  int64_t now_ms = 0;
  // The versions of the key that the writer has seen, which the write replaces. If this is nullptr,
  // the write replaces all versions that this replica has, but for those of a hidden era (eras.h).
  const Seen* seen = nullptr;
  // One timestamp, from Replica::NextTime, for all keys that a transaction writes. So if two
  // concurrent transactions write the same keys, all these keys show the values of the same
  // transaction. Between equal timestamps the actor decides, which is the same for all keys of a
  // slot.
  std::optional<Hlc> time{};
  Decision decision{};
  // True if Replica::Load has put this key into the caller's buffer at `now_ms`, and the replica
  // has not changed since, so that the write need not load the key again.
  bool is_loaded = false;
  // Whether the other owners accept a delta that they apply in place (delta.h). If so, the write
  // need not build a whole copy when it can build such a delta.
  bool may_be_in_place = false;
  Rivals rivals = Rivals::kNone;
};

// What a write has done. The caller owns this struct, and reuses it for the next write.
struct Effect {
  bool is_visible = false;  // the write may have changed what a client reads of the key
  DotList dots;             // the dots of the write; empty if there was nothing to do
  // The siblings that the key had when it was overwritten or deleted. Empty if fewer than two.
  std::vector<SiblingHead> replaced;

  // The remaining fields stay empty on a node without peers.
  std::string copy;   // the record, encoded for a message to other nodes
  std::string delta;  // a shorter form of the copy (delta.h), if there is one
  // If true, `delta` is to be applied in place (delta.h), and `copy` is empty. A caller that needs
  // the whole copy gets it from Replica::EncodeCopy.
  bool is_in_place = false;
  PageRanges pages;  // the ranges of places that hold the changed items
  Seen seen;         // what the writer has seen of the key, including this write

  // Frees the buffers if a huge write has made them large.
  void Trim() {
    constexpr size_t kKeptDots = 16'384;
    GiveBackLarge(copy);
    GiveBackLarge(delta);
    if (dots.capacity() <= kKeptDots) return;
    dots.clear();
    dots.shrink_to_fit();
  }
};

}  // namespace cartwheel::cluster
