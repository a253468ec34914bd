// DYN.IMPORT COMPARE: compares each key of a source with that of this server, value and expiry.
//
// Keys may change meanwhile. So one that differs is read again a few times, and counts as equal if
// it ever is.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/features/transfer/dirty_keys.h"
#include "server/features/transfer/inspection.h"
#include "server/features/transfer/key_scan.h"

namespace cartwheel::server {

class Comparison final : public Inspection {
 public:
  enum class Difference : uint8_t { kValue, kExpiry, kOnlyAtSource, kOnlyHere };
  // Gets each key that differs. Returns true if it deals with the key, which then does not count.
  using OnDifference = std::function<bool(const StoredKey&, Difference)>;

  // The dialer outlives it.
  Comparison(Dialer& dialer, SourceOptions options, int databases, OnDifference on_difference = {});

  std::expected<bool, std::string> Work(Now now) override;
  void Reply(resp::ReplyWriter& reply) const override;
  uint64_t CountDifferent() const;
  const std::vector<std::string>& examples() const { return examples_; }

 private:
  enum class Stage : uint8_t { kMapping, kSourceKeys, kOwnKeys, kSuspects };

  std::expected<bool, std::string> GoOn(Now now);
  std::expected<void, std::string> TakeRound(Now now);
  std::optional<Difference> Compare(const DumpedKey& theirs, const DumpedKey& ours) const;
  void Note(const DumpedKey& theirs, const DumpedKey& ours);

  Dialer& dialer_;
  int databases_;
  OnDifference on_difference_;
  SourceMap source_map_;
  SourceMap own_map_;
  KeyReader source_;
  KeyReader own_;
  Stage stage_ = Stage::kMapping;
  std::deque<KeyScan> scans_;
  DirtyKeys listed_;
  // The round's keys at the source, until they have been read here too.
  std::vector<DumpedKey> theirs_;
  std::set<StoredKey> suspects_;
  int looks_ = 0;  // at the suspects
  int64_t look_at_us_ = 0;

  uint64_t equal_ = 0;
  std::array<uint64_t, 4> differences_{};  // by Difference
  std::vector<std::string> examples_;
};

}  // namespace cartwheel::server
