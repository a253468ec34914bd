// DYN.GET, DYN.SET, DYN.DEL, DYN.VERSION: reading all siblings of a key, and writing in the place
// of those that were read. They are pure like the other operations, but see the container of their
// key.
//
// A context goes out as text: client libraries read replies as UTF-8 unless told otherwise, and
// tokens live in JSON, cookies and command lines.
#pragma once

#include <optional>
#include <string_view>

#include "cluster/record/container.h"
#include "cluster/record/identity.h"
#include "cluster/record/value.h"
#include "resp/reply_writer.h"
#include "server/ops/op.h"

namespace cartwheel::server {

struct DynGetOp {
  static constexpr Access kAccess = Access::kRead;
  std::optional<std::string_view> item{};  // of a collection
};
struct DynSetOp {
  static constexpr bool kMergesWithUnread = true;
  cluster::Seen seen;  // nothing without a CONTEXT
  std::string_view value;
  ExpiryOption expiry;
};
struct DynDelOp {
  static constexpr bool kMergesWithUnread = true;
  static constexpr Access kAccess = Access::kUpdate;  // it counts what it finds
  cluster::Seen seen;
};

struct DynVersionOp {
  static constexpr Access kAccess = Access::kRead;
};

// Unlike the others, it sees the value of its key.
struct DynTokenOp {
  static constexpr Access kAccess = Access::kUpdate;
  std::string_view holder;
};

void Apply(const DynTokenOp& op, const OpInput& in, OpOutput& out);
void Apply(const DynGetOp& op, const OpInput& in, OpOutput& out);
void Apply(const DynVersionOp& op, const OpInput& in, OpOutput& out);
void Apply(const DynSetOp& op, const OpInput& in, OpOutput& out);
void Apply(const DynDelOp& op, const OpInput& in, OpOutput& out);

// The reply of DYN.SET, whose context names the write: `seen` is what its client has seen with it.
void ReplyWritten(const cluster::KeyRef& ref, const cluster::Seen& seen,
                  const cluster::Identities& identities, resp::ReplyWriter& reply);

}  // namespace cartwheel::server
