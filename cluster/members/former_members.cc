#include "cluster/members/former_members.h"

#include "cluster/base/byte_fields.h"
#include "cluster/record/record_checksum.h"

namespace cartwheel::cluster {
namespace {

constexpr uint8_t kFormerMembersFormat = 1;

}  // namespace

void FormerMembers::Note(const Topology& before, const Topology& after) {
  for (const TopologyMember& member : before.members) {
    const TopologyMember* const stays = FindMember(after, member.node);
    const bool is_given_up = !member.gone && (stays == nullptr || stays->gone);
    if (is_given_up && by_address_.size() < kMost) by_address_[member.address] = member.node;
  }
}

void FormerMembers::DropTaken(const Topology& topology) {
  for (const TopologyMember& member : topology.members) {
    if (!member.gone) by_address_.erase(member.address);
  }
}

bool FormerMembers::Answered(const NodeAddress& at, NodeId node, bool is_current) {
  const auto former = by_address_.find(at);
  if (former == by_address_.end() || (former->second == node && !is_current)) return false;
  by_address_.erase(former);
  return true;
}

std::string FormerMembers::Encode() const {
  std::string bytes;
  ByteWriter out(bytes);
  out.U8(kFormerMembersFormat).Varint(by_address_.size());
  for (const auto& [address, node] : by_address_) {
    out.Name(node).Bytes(address.host).Little<2>(address.port);
  }
  out.Little<kChecksumBytes>(RecordChecksum(kFormerMembersKey, bytes));
  return bytes;
}

std::optional<FormerMembers> FormerMembers::Decode(std::string_view bytes) {
  if (bytes.size() < kChecksumBytes) return std::nullopt;
  const std::string_view covered = bytes.substr(0, bytes.size() - kChecksumBytes);
  ByteReader sum(bytes.substr(covered.size()));
  ByteReader in(covered);
  in.Require(sum.Little<kChecksumBytes>() == RecordChecksum(kFormerMembersKey, covered));
  in.Require(in.U8() == kFormerMembersFormat);
  FormerMembers former;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const auto node = in.Name<NodeId>();
    const NodeAddress address{.host = std::string(in.Bytes()),
                              .port = static_cast<uint16_t>(in.Little<2>())};
    former.by_address_[address] = node;
  }
  if (!in.ok() || !in.empty()) return std::nullopt;
  return former;
}

}  // namespace cartwheel::cluster
