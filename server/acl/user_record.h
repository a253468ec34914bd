// What the members of a cluster know of one user. Merging is commutative, associative and
// idempotent. A deletion wins over every change that did not know of it, and so does a change that
// leaves the user off. Otherwise the later change wins.
//
//   u8 format, bytes name, varint number of deletions, of each: u64 node, u64 time; u64 time,
//   varint number of rules, of each: bytes
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "cluster/base/node_id.h"

namespace cartwheel::server {

struct UserRecord {
  std::string name{};
  // The time of each node's last one. kNoNode has the time of the last change that has left the
  // user off. All nodes share that entry, so two such changes at once do not delete the user.
  std::map<cluster::NodeId, uint64_t> deletions{};
  // Unix milliseconds, about. 0: a new node found the user in its file.
  uint64_t time_ms = 0;
  std::vector<std::string> rules{};  // none: there is no such user

  // Without rules it deletes the user.
  void Change(std::vector<std::string> new_rules, cluster::NodeId self, int64_t now_ms);
  void Merge(const UserRecord& other);

  void EncodeTo(std::string& out) const;
  // Never trusts the bytes. Returns nullopt if they are no record.
  static std::optional<UserRecord> Take(cluster::ByteReader& in);
  bool operator==(const UserRecord&) const = default;
};

}  // namespace cartwheel::server
