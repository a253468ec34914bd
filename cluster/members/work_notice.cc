#include "cluster/members/work_notice.h"

#include <algorithm>
#include <array>

#include "cluster/base/encoding.h"

namespace cartwheel::cluster {
namespace {

constexpr char kNoticeFormat = 'W';
constexpr size_t kNoticeFields = 5;
constexpr size_t kNoticeCoveredBytes = 1 + kNoticeFields * 8;
constexpr size_t kNoticeMacBytes = 16;  // a notice has only the first 16 of the HMAC's 32 bytes

}  // namespace

std::string EncodeWorkNotice(const WorkNotice& notice, const Mac& key) {
  const std::array<uint64_t, kNoticeFields> fields = {
      notice.cluster_id, static_cast<uint64_t>(notice.from), notice.incarnation,
      static_cast<uint64_t>(notice.at_us), static_cast<uint64_t>(notice.worked_us)};
  std::string out(kNoticeCoveredBytes, kNoticeFormat);
  for (size_t i = 0; i < fields.size(); ++i) StoreLittle<8>(fields[i], out.data() + 1 + 8 * i);
  const Mac mac = HmacSha256(key, out);
  return out.append(reinterpret_cast<const char*>(mac.data()), kNoticeMacBytes);
}

std::optional<WorkNotice> DecodeWorkNotice(std::string_view bytes, const Mac& key) {
  if (bytes.size() != kNoticeCoveredBytes + kNoticeMacBytes || bytes[0] != kNoticeFormat)
    return std::nullopt;
  const Mac mac = HmacSha256(key, bytes.substr(0, kNoticeCoveredBytes));
  if (!BeginsWith(mac, bytes.substr(kNoticeCoveredBytes))) return std::nullopt;
  const auto field = [bytes](size_t i) { return LoadLittle<8>(bytes.data() + 1 + 8 * i); };
  return WorkNotice{
      .cluster_id = field(0),
      .from = NodeId{field(1)},
      .incarnation = field(2),
      .at_us = static_cast<int64_t>(field(3)),
      .worked_us = std::clamp(static_cast<int64_t>(field(4)), int64_t{0}, kLongestWorkUs)};
}

}  // namespace cartwheel::cluster
