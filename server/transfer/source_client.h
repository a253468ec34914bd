// An ordinary client of the Redis that is imported. It asks in rounds: several requests, then all
// their replies. It connects when it has to.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "server/transfer/source_link.h"
#include "server/transfer/talk.h"

namespace cartwheel::server {

class SourceClient {
 public:
  using Answers = std::expected<std::vector<FlatReply>, std::string>;

  explicit SourceClient(const SourceAddress& address) : address_(address) {}

  // Adds a request to the round.
  void Ask(std::initializer_list<std::string_view> args);
  bool is_asking() const { return asked_ > 0; }
  // Returns the round's replies, or its first error; nullopt while some are missing.
  std::optional<Answers> Take(int64_t now_us);

  SourceLink& link() { return link_; }

 private:
  Answers GiveUp(std::string why);

  const SourceAddress& address_;
  SourceLink link_;
  IncomingReplies replies_;
  std::vector<FlatReply> answers_;
  size_t asked_ = 0;
  bool logs_in_ = false;
  std::optional<int64_t> heard_us_;
};

// What an import needs of the source's INFO.
struct SourceInfo {
  std::string history;  // the replication id
  std::optional<uint64_t> offset;
  uint64_t keys = 0;
  bool is_replica = false;
  bool has_own_writes = false;  // it is a replica that takes writes, which it passes on to nobody
  bool is_in_cluster = false;
  bool tells_expiry_times = false;  // PEXPIRETIME
  bool fences_scripts = false;      // min-replicas-to-write holds for them
};
SourceInfo ParseSourceInfo(std::string_view text);

}  // namespace cartwheel::server
