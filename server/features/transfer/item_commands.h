// The commands with which a Redis makes the changes that a PageMirror has found. The key never
// becomes empty on the way, so it keeps its expiry.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "server/features/transfer/page_mirror.h"
#include "server/ops/stream.h"

namespace cartwheel::server {

using ChangedRuns = std::span<const ChangedRun>;

// For a hash, a set or a sorted set.
std::string CommandsForNamedItems(std::string_view key, cluster::Type type, ChangedRuns runs);

// `list` is the list after the changes. None of its items is the `marker`.
std::string CommandsForList(std::string_view key, ChangedRuns runs, cluster::Collection& list,
                            std::string_view marker);

// What decides which commands a Redis takes for a stream.
struct StreamOutline {
  StreamId last_id{};
  std::map<cluster::GroupNumber, std::string> groups{};
};
StreamOutline OutlineOf(Stream& stream);
// Returns nullopt if Redis has no commands for the changes, as for an entry between two others.
std::optional<std::string> CommandsForStream(std::string_view key, ChangedRuns runs,
                                             const StreamOutline& before, Stream& stream);

}  // namespace cartwheel::server
