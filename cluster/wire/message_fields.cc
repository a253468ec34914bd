#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {

// As any other list. A write of many items has a dot for each, so the room is made once.
MessageWriter& MessageWriter::List(const DotList& dots) {
  const size_t before = out_.size();
  const size_t most = kMaxVarintBytes + dots.size() * (kActorBytes + kMaxVarintBytes);
  out_.resize_and_overwrite(before + most, [&](char* begin, size_t) {
    char* at = PutVarint(dots.size(), begin + before);
    for (const Dot dot : dots) {
      StoreLittle<kActorBytes>(static_cast<uint64_t>(dot.actor), at);
      at = PutVarint(dot.number, at + kActorBytes);
    }
    return at - begin;
  });
  return *this;
}

// A Seen is encoded as a container without versions, elements and resets.
MessageReader& MessageReader::Value(Seen& seen) {
  if (rest_.starts_with(kEmptyContainer)) {
    rest_.remove_prefix(kEmptyContainer.size());
    if (!seen.empty() || !seen.counter.empty() || !seen.element_counters.empty()) seen = {};
    return *this;
  }
  Container container;
  Value(container);
  std::optional<Seen> read = SeenIn(std::move(container));
  if (!read) return Require(false);
  seen = *std::move(read);
  return *this;
}

}  // namespace cartwheel::cluster
