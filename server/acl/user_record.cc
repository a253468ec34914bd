#include "server/acl/user_record.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace cartwheel::server {
namespace {

constexpr uint8_t kUserFormat = 1;

}  // namespace

void UserRecord::Change(std::vector<std::string> new_rules, cluster::NodeId self, int64_t now_ms) {
  rules = std::move(new_rules);
  if (rules.empty()) time_ms = 0;
  const auto advance = [now_ms](uint64_t& time) {
    time = std::max(time + 1, static_cast<uint64_t>(now_ms));
  };
  advance(rules.empty() ? deletions[self] : time_ms);
  if (std::ranges::contains(rules, "off")) advance(deletions[cluster::kNoNode]);
}

void UserRecord::Merge(const UserRecord& other) {
  auto all = deletions;
  for (const auto& [node, time] : other.deletions) all[node] = std::max(all[node], time);
  if (all != deletions) *this = {.name = name, .deletions = all};
  if (all == other.deletions && std::tie(time_ms, rules) < std::tie(other.time_ms, other.rules))
    *this = other;
}

void UserRecord::EncodeTo(std::string& out) const {
  cluster::ByteWriter writer(out);
  writer.U8(kUserFormat).Bytes(name).Varint(deletions.size());
  for (const auto& [node, time] : deletions) writer.Name(node).U64(time);
  writer.U64(time_ms).Varint(rules.size());
  for (const std::string& rule : rules) writer.Bytes(rule);
}

std::optional<UserRecord> UserRecord::Take(cluster::ByteReader& in) {
  in.Require(in.U8() == kUserFormat);
  UserRecord record{.name = std::string(in.Bytes())};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const auto node = in.Name<cluster::NodeId>();
    record.deletions[node] = in.U64();
  }
  record.time_ms = in.U64();
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left)
    record.rules.emplace_back(in.Bytes());
  if (!in.ok()) return std::nullopt;
  return record;
}

}  // namespace cartwheel::server
