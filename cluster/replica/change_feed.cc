#include "cluster/replica/change_feed.h"

#include <utility>

#include "cluster/record/block_record.h"

namespace cartwheel::cluster {
namespace {

// Limits on the event memory that is kept for reuse by later turns: 4 MiB of keys at most.
constexpr size_t kKeptEvents = 4096;
constexpr size_t kKeptKeyBytes = 1024;

}  // namespace

void ChangeFeed::Note(const KeyRef& ref, Cause cause, std::span<const Dot> dots) {
  if (IsBlockRecord(ref.key)) return;
  if (open_.size == open_.events.size()) open_.events.emplace_back();
  KeyEvent& event = open_.events[open_.size++];
  event.cause = cause;
  event.database = ref.database;
  event.write = {};
  if (!dots.empty() && dots.front().actor == dots.back().actor)
    event.write = {dots.front().actor, dots.front().number, dots.back().number};
  event.key.clear();
  event.key.append(ref.key);
  open_.has_long_key |= ref.key.size() > kKeptKeyBytes;
}

std::span<const KeyEvent> ChangeFeed::EndTurn() {
  std::swap(open_, ended_);
  open_.first = ended_.first + ended_.size;
  open_.size = 0;
  if (std::exchange(open_.has_long_key, false) || open_.events.size() > kKeptEvents)
    std::vector<KeyEvent>().swap(open_.events);
  return std::span(ended_.events).first(ended_.size);
}

}  // namespace cartwheel::cluster
