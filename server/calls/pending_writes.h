// The calls that have run at this node, and whose replies wait until other nodes have their writes.
//
// Such a call keeps its reply and, for each write, the write's request id, key and dots. When a
// write is acknowledged, the client's SessionContext notes it as seen. The call ends when all its
// writes have their outcome. If all are acknowledged, the session also notes what the call has
// read.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/in_flight_table.h"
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
  struct Read {
    cluster::Database database = 0;
    std::string key{};
    cluster::Seen seen{};
  };
  struct Call {
    cluster::RequestId id{};  // the id of the call's last write
    bool has_ended = false;
    bool has_one_key = false;
    bool is_block = false;
    bool has_term = false;
    bool changes = true;  // false if the call changes no key, and only waits for a probe
    uint32_t waiting = 0;
    CallId goes_on = 0;  // the call's id if it copies a collection in slices and so goes on, or 0
    cluster::SessionContext* session = nullptr;
    cluster::OwnWrites* own_writes = nullptr;
    std::optional<cluster::WriteOutcome> failure{};
    CallResult result{};
    boost::container::small_vector<Write, 1> writes{};
    std::vector<Read> reads{};  // of the keys that the call has not changed
  };

  // `ring` must outlive this object.
  explicit PendingWrites(const cluster::Ring& ring) : ring_(ring) {}

  // Adds a call. The caller must add the call's writes with AddWrite before anything else happens
  // to this object, and then fills in the call's other fields.
  Call& Add(const CallOptions& options);
  // Adds a write to the call. `effect.seen` is moved into the write, and is empty afterwards.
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
  cluster::InFlightTable<Call> calls_;
};

// Notes that a call's client has seen the writes `seen` of the key. For a client of this node the
// note goes into `session`. For a client of another node `session` is nullptr, and the note goes
// into `result`.
void NoteSeen(const cluster::KeyRef& ref, const cluster::Seen& seen,
              cluster::SessionContext* session, bool has_one_key, CallResult& result);

}  // namespace cartwheel::server
