#include "cluster/members/join.h"

#include <algorithm>

#include "cluster/base/byte_fields.h"
#include "cluster/base/mac.h"

namespace cartwheel::cluster {
namespace {

// The flags in the optional byte that follows `record` in a request (see join.h).
constexpr uint8_t kJoinsMd5 = 1;
constexpr uint8_t kRegionFollows = 2;

constexpr uint8_t kJoinFormat = 1;
constexpr size_t kJoinMacBytes = 16;  // a message carries only the first 16 of the HMAC's 32 bytes
constexpr size_t kMaxReasonBytes = 500;

enum class What : uint8_t { kRequest = 1, kReply = 2 };

void Append(const JoinRequest& request, ByteWriter& out) {
  out.U8(static_cast<uint8_t>(What::kRequest))
      .Little<2>(request.oldest_protocol)
      .Little<2>(request.newest_protocol)
      .U64(request.nonce)
      .Name(request.node)
      .U64(request.boot_nonce)
      .U64(request.cluster_id)
      .U8(request.holds_keys ? 1 : 0)
      .Bytes(request.asked.host)
      .Little<2>(request.asked.port)
      .Bytes(request.address.host)
      .Little<2>(request.address.port)
      .Bytes(request.zone)
      .Varint(request.weight)
      .Bytes(request.record);
  const bool names_region = request.region != kDefaultRegion;
  const uint8_t extras =
      (request.ring_hash == RingHash::kMd5 ? kJoinsMd5 : 0) | (names_region ? kRegionFollows : 0);
  if (extras != 0) out.U8(extras);
  if (names_region) out.Bytes(request.region);
}

void Append(const JoinReply& reply, ByteWriter& out) {
  out.U8(static_cast<uint8_t>(What::kReply))
      .U64(reply.nonce)
      .Name(reply.node)
      .U64(reply.boot_nonce)
      .U64(reply.cluster_id)
      .Varint(reply.members)
      .U8(static_cast<uint8_t>(reply.verdict))
      .Bytes(reply.seen_host)
      .Bytes(std::string_view(reply.reason).substr(0, kMaxReasonBytes))
      .Bytes(reply.record);
}

// Whether all characters are ASCII from `least` to '~'. Hosts, zones and reasons must be printable,
// since they appear in lines of text that people and clients read.
bool IsPrintable(std::string_view text, char least) {
  return std::ranges::all_of(text, [least](char c) { return c >= least && c <= '~'; });
}

NodeAddress TakeAddress(ByteReader& in) {
  NodeAddress address;
  address.host = in.Bytes();
  address.port = static_cast<uint16_t>(in.Little<2>());
  in.Require(address.host.size() <= kMaxHostBytes && IsPrintable(address.host, '!'));
  in.Require(address.port != 0);
  return address;
}

JoinRequest TakeRequest(ByteReader& in) {
  JoinRequest request;
  request.oldest_protocol = static_cast<uint16_t>(in.Little<2>());
  request.newest_protocol = static_cast<uint16_t>(in.Little<2>());
  request.nonce = in.U64();
  request.node = in.Name<NodeId>();
  request.boot_nonce = in.U64();
  request.cluster_id = in.U64();
  request.holds_keys = in.Flag();
  request.asked = TakeAddress(in);
  request.address = TakeAddress(in);
  request.zone = in.Bytes();
  const uint64_t weight = in.Varint();
  in.Require(request.oldest_protocol <= request.newest_protocol && request.node != kNoNode);
  in.Require(IsPrintable(request.zone, '!'));
  in.Require(request.zone.size() <= kMaxZoneBytes && weight >= 1 && weight <= kMaxWeight);
  request.weight = static_cast<uint32_t>(weight);
  request.record = in.Bytes();
  if (!in.empty()) {
    const uint8_t extras = in.U8();
    in.Require(extras != 0 && extras <= (kJoinsMd5 | kRegionFollows));
    if ((extras & kJoinsMd5) != 0) request.ring_hash = RingHash::kMd5;
    if ((extras & kRegionFollows) != 0) {
      request.region = in.Bytes();
      in.Require(IsRegionName(request.region) && request.region != kDefaultRegion);
    }
  }
  return request;
}

JoinReply TakeReply(ByteReader& in) {
  JoinReply reply;
  reply.nonce = in.U64();
  reply.node = in.Name<NodeId>();
  reply.boot_nonce = in.U64();
  reply.cluster_id = in.U64();
  reply.members = in.Varint();
  const uint8_t verdict = in.U8();
  in.Require(verdict <= static_cast<uint8_t>(JoinReply::Verdict::kRefused));
  if (in.ok()) reply.verdict = JoinReply::Verdict{verdict};
  reply.seen_host = in.Bytes();
  reply.reason = in.Bytes();
  in.Require(reply.reason.size() <= kMaxReasonBytes);
  reply.record = in.Bytes();
  in.Require(reply.node != kNoNode && IsPrintable(reply.seen_host, '!') &&
             IsPrintable(reply.reason, ' '));
  in.Require((reply.verdict == JoinReply::Verdict::kUnformed) == (reply.cluster_id == 0));
  return reply;
}

}  // namespace

std::string EncodeJoin(const JoinMessage& message, JoinKey key) {
  std::string bytes;
  ByteWriter out(bytes);
  out.U8(kJoinFormat);
  std::visit([&out](const auto& it) { Append(it, out); }, message);
  const Mac mac = HmacSha256(key, bytes);
  return bytes.append(reinterpret_cast<const char*>(mac.data()), kJoinMacBytes);
}

std::expected<JoinMessage, std::string> DecodeJoin(std::string_view bytes, JoinKey key) {
  if (bytes.size() < 2 + kJoinMacBytes) return std::unexpected("a question that is cut short");
  if (static_cast<uint8_t>(bytes[0]) != kJoinFormat) {
    return std::unexpected("a question of a later version");
  }
  const std::string_view covered = bytes.substr(0, bytes.size() - kJoinMacBytes);
  if (!BeginsWith(HmacSha256(key, covered), bytes.substr(covered.size()))) {
    return std::unexpected("its cluster-secret or cluster-name differs from ours");
  }
  ByteReader in(covered.substr(1));
  const auto what = static_cast<What>(in.U8());
  JoinMessage message;
  if (what == What::kRequest) {
    message = TakeRequest(in);
  } else {
    in.Require(what == What::kReply);
    message = TakeReply(in);
  }
  in.Require(in.empty());
  if (!in.ok()) return std::unexpected("an ill-formed question");
  return message;
}

}  // namespace cartwheel::cluster
