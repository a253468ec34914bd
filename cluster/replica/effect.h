// The options of a write to one key, and its effect.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cluster/record/container.h"
#include "cluster/record/dot_list.h"
#include "cluster/record/hlc.h"
#include "cluster/record/siblings.h"
#include "cluster/record/term.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

// Makes the writes to the strings of one partition one decision (term.h). The number comes from
// Promises::Draw; 0 means no decision.
struct Decision {
  Partition partition = 0;
  DecisionNumber number = 0;
};

struct WriteOptions {
  int64_t now_ms = 0;
  // The write replaces the versions that its writer has seen. With nullptr it replaces all.
  const Seen* seen = nullptr;
  // Keys that change together share one time, from Replica::NextTime. So of two transactions that
  // raced, one wins every key that both wrote. If their times are equal their actors decide, which
  // are the same for all keys of a slot.
  std::optional<Hlc> time{};
  Decision decision{};
  // The buffer holds this key as Replica::Load left it, and the replica has not changed since.
  bool is_loaded = false;
};

// The caller owns it, and reuses it for the next write.
struct Effect {
  bool is_visible = false;  // the key shows something else than before
  DotList dots;             // empty if there was nothing to do
  // The siblings that a new value or a deletion found. Empty if there were fewer than two.
  std::vector<SiblingHead> replaced;

  // A replica without peers leaves the rest empty.
  std::string copy;   // the record for other nodes, as a message has it
  std::string delta;  // a shorter form of the copy (delta.h), if there is one
  Seen seen;          // what the writer has seen of the key now

  // Frees the memory that a huge write has left.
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
