#include "server/execute/block_step.h"

#include "cluster/wire/message_fields.h"

namespace cartwheel::server {
namespace {

void HeadFields(auto& io, auto& head) {
  io.U8(head.kind).Require(head.kind <= StepKind::kSweep);
  io.U64(head.branch.block).Varint(head.branch.number);
  io.Varint(head.age.unix_us).U64(head.age.tie_break).Varint(head.scope);
  io.ListOf(head.databases, [&](auto& database) { io.DatabaseNumber(database); });
  if (io.Continues(head.ordering != Ordering::kLinearizable))
    io.U8(head.ordering).Bits(head.is_batch).Require(head.ordering < Ordering::kLinearizable);
}

}  // namespace

std::string StepHead::Encode() const {
  std::string bytes;
  cluster::MessageWriter out(bytes);
  HeadFields(out, *this);
  return bytes;
}

std::optional<StepHead> StepHead::Decode(std::string_view bytes) {
  StepHead head;
  cluster::MessageReader in(bytes);
  HeadFields(in, head);
  if (!in.ok() || !in.empty() || head.databases.empty()) return std::nullopt;
  return head;
}

}  // namespace cartwheel::server
