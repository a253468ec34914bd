// The calls that have run at this node, and whose replies wait until other nodes have their writes.
//
// Such a call keeps its reply and, for each write, its position (cluster::Stream), key and dots.
// An acknowledged write goes into the client's SessionContext. The call ends with its last write.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "cluster/base/open_entries.h"
#include "cluster/coordinator/node.h"
#include "server/calls/call_options.h"
#include "server/calls/origin.h"

namespace cartwheel::server {

using CallId = uint64_t;

class PendingWrites {
 public:
  struct Write {
    cluster::RequestId id{};
    cluster::Database database = 0;
    boost::container::small_vector<char, 40> key{};
    WriteRanges dots{};
    cluster::Seen seen{};
  };
  struct Call {
    cluster::RequestId id{};  // of the last write
    bool has_ended = false;
    bool has_one_key = false;
    bool is_block = false;
    bool is_decision = false;
    bool changes = true;  // false if it has only a probe
    uint32_t waiting = 0;
    CallId goes_on = 0;  // the id of the call if it has more slices to write, or 0
    cluster::SessionContext* session = nullptr;
    cluster::OwnWrites* own_writes = nullptr;
    std::optional<cluster::WriteOutcome> failure{};
    CallResult result{};
    boost::container::small_vector<Write, 1> writes{};
  };

  // `ring` outlives it.
  explicit PendingWrites(const cluster::Ring& ring) : ring_(ring) {}

  // The caller adds the call's writes at once (AddWrite), and then fills in the other fields.
  Call& Add(const CallOptions& options);
  // Moves `effect.seen` out of `effect`.
  static void AddWrite(Call& call, cluster::RequestId id, const cluster::KeyRef& ref,
                       cluster::Partition partition, cluster::Effect& effect);
  // Returns the call if `done` ends its last unfinished write, or nullptr. The call is valid until
  // the next Add or Trim.
  Call* On(const cluster::WriteDone& done);
  void Forget(const cluster::SessionContext& session);
  void Trim() { calls_.Compact(); }

  size_t size() const { return calls_.size(); }
  bool HasAny(const auto& is_meant) const {
    return std::ranges::any_of(calls_.all(), [&](const Call& call) {
      return !call.has_ended && is_meant(call.result.origin);
    });
  }

 private:
  const cluster::Ring& ring_;
  cluster::OpenEntries<Call> calls_;
};

// Notes that a call's client has seen `seen` of the key: in `session`, or for a client of another
// node in `result`.
void NoteSeen(const cluster::KeyRef& ref, const cluster::Seen& seen,
              cluster::SessionContext* session, bool has_one_key, CallResult& result);

}  // namespace cartwheel::server
