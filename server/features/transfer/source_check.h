// DYN.IMPORT CHECK: asks each primary of a source for its commands, modules and options, and for
// the types and sizes of a sample of its keys.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "server/features/transfer/assessment.h"
#include "server/features/transfer/inspection.h"
#include "server/features/transfer/key_scan.h"
#include "server/features/transfer/source_map.h"

namespace cartwheel::server {

class SourceCheck final : public Inspection {
 public:
  static constexpr uint64_t kSampledKeys = 100'000;  // of each primary

  // Both references outlive it.
  SourceCheck(Dialer& dialer, SourceOptions options, const Config& config, bool is_one_team)
      : dialer_(dialer),
        config_(config),
        is_one_team_(is_one_team),
        map_(dialer, std::move(options)) {}

  std::expected<bool, std::string> Work(Now now) override;
  void Reply(resp::ReplyWriter& reply) const override;

 private:
  void OnAnswers(const std::vector<FlatReply>& answers);

  Dialer& dialer_;
  const Config& config_;
  bool is_one_team_;
  SourceMap map_;
  std::optional<std::deque<SourceAddress>> left_;  // primaries
  // Of the present primary.
  std::optional<SourceClient> client_;
  std::optional<KeyScan> scan_;
  std::vector<StoredKey> asked_;  // all of one database
  uint64_t sampled_ = 0;
  SourceFacts facts_;
};

}  // namespace cartwheel::server
