// Which primaries a source has now: one Redis, the one that a Sentinel names, or those of a Redis
// Cluster. It goes on asking where they can change.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/features/transfer/source_client.h"
#include "server/features/transfer/source_info.h"
#include "server/features/transfer/source_slots.h"

namespace cartwheel::server {

// What the operator has said of a source.
struct SourceOptions {
  SourceAddress address;
  enum class Cluster : uint8_t {
    kOneNode,  // of a Redis Cluster, only the node at the address is meant
    kWhole,    // it is an error if the source is no cluster
    kWholeIfAny
  };
  Cluster cluster = Cluster::kOneNode;
  std::string primary_name{};                // at a Sentinel that watches several
  std::vector<std::string> sentinel_auth{};  // if it differs from the primary's
  bool scans = false;                        // PSYNC is not tried
};

class SourceMap {
 public:
  enum class Kind : uint8_t { kUnknown, kSingle, kOneOfCluster, kSentinel, kCluster };

  // The dialer outlives it. This server is known at once.
  SourceMap(Dialer& dialer, SourceOptions options);

  // Returns true if there is a new answer.
  bool Work(int64_t now_us);

  const SourceOptions& options() const { return options_; }
  Kind kind() const { return kind_; }
  // Whether another server can take a primary's place.
  bool has_failover() const { return kind_ == Kind::kSentinel || kind_ == Kind::kCluster; }
  // Empty until they are known.
  const std::vector<Primary>& primaries() const { return primaries_; }
  // Only once they are known. A slot without a primary gets any.
  const Primary& PrimaryOf(std::string_view key) const;
  // Why they have never become known. It is final.
  const std::string& error() const { return error_; }

 private:
  std::string OnInfo(std::string_view text);
  std::string OnSentinel(const SourceInfo& info);
  std::string OnNodes(std::string_view text);

  SourceOptions options_;
  SourceClient guide_;
  Kind kind_ = Kind::kUnknown;
  std::vector<Primary> primaries_;
  std::vector<SourceAddress> nodes_;  // of a cluster, to ask when the guide fails
  size_t next_node_ = 0;
  int64_t ask_at_us_ = 0;
  std::string error_;
};

}  // namespace cartwheel::server
