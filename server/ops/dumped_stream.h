// Streams in the form in which Redis dumps them.
//
//   number of nodes; of each: the id of its first entry, and a listpack
//   length, last id, first id, greatest deleted id, entries added
//   number of groups; of each: name, last id, entries read, its pending entries, its consumers
//   since Redis 8.6: the settings of idempotent producers, their messages, and two counts
//
// A node's listpack begins with its counts and the fields of its first entry. An entry has flags,
// its id as distances from the node's, its fields unless they are the node's, and its values.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <string_view>

#include "cluster/record/collection.h"
#include "cluster/record/elements_change.h"
#include "server/ops/encoding_limits.h"
#include "server/ops/payload_budget.h"
#include "server/ops/rdb_objects.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/stream.h"

namespace cartwheel::server {

constexpr bool IsStream(RdbObject object) {
  using enum RdbObject;
  return object == kStream || object == kStream2 || object == kStream3 || object == kStream4 ||
         object == kStream5;
}

// Every later version reads the form of Redis 7.0. It lacks the time at which a consumer was last
// active, which came with Redis 7.2, and the idempotent producers.
constexpr RdbObject FormOfStream(bool has_producers, const EncodingLimits& limits) {
  if (has_producers && limits.has_producers) return RdbObject::kStream4;
  return limits.has_active_times ? RdbObject::kStream3 : RdbObject::kStream2;
}
// Whether a dump loses this item of a stream, or a part of it.
bool IsLostInDump(const cluster::Item& item, const EncodingLimits& limits);
void AppendDumpedStream(cluster::Collection& items, const EncodingLimits& limits, std::string& out);

// The parts of a dump, for a stream that is not in memory as a whole.
struct StreamNodeSize {
  size_t entries = 0;
  size_t bytes = 0;

  // Returns false, and counts nothing, if the entry has to begin the next node.
  bool Add(const StreamEntry& entry);
};
void AppendStreamNode(std::span<const StreamEntry> entries, bool has_short_back_lengths,
                      PayloadBudget& budget, std::string& out);
// Appends all that follows the nodes. Of the entries, `items` needs only the last one.
void AppendStreamEnd(RdbObject form, cluster::Collection& items, uint64_t length, StreamId first_id,
                     std::string& out);

// Reads what follows `object` up to the end of `in`. With `is_part` these are some of a stream's
// nodes, and only the last part has what follows them. The error is a reply of redis_dump.h.
std::expected<cluster::ElementsChange, std::string_view> ReadDumpedStream(RdbObject object,
                                                                          RdbReader& in,
                                                                          size_t max_string_bytes,
                                                                          bool is_part);

}  // namespace cartwheel::server
