#include "server/features/transfer/comparison.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "server/features/transfer/same_value.h"

namespace cartwheel::server {
namespace {

constexpr int kLooksAtSuspects = 3;
constexpr std::string_view kNamesOfDifferences[] = {"other_value", "other_expiry", "only_at_source",
                                                    "only_here"};

}  // namespace

Comparison::Comparison(Dialer& dialer, SourceOptions options, int databases,
                       OnDifference on_difference)
    : dialer_(dialer),
      databases_(databases),
      on_difference_(std::move(on_difference)),
      source_map_(dialer, std::move(options)),
      own_map_(dialer, {.address = SourceAddress::Self("compare")}),
      source_(dialer, source_map_),
      own_(dialer, own_map_) {}

std::expected<bool, std::string> Comparison::Work(Now now) {
  constexpr size_t kMostListed = 4096;
  source_map_.Work(now.monotonic_us);
  if (!source_map_.error().empty()) return std::unexpected(source_map_.error());
  if (source_map_.primaries().empty()) return false;
  if (const auto taken = TakeRound(now); !taken) return std::unexpected(taken.error());
  if (source_.is_reading() || own_.is_reading()) return false;
  if (scans_.empty() && listed_.size() == 0) {
    if (auto is_over = GoOn(now); is_over != false) return is_over;
  }
  while (!scans_.empty() && listed_.size() < kMostListed) {
    auto keys = scans_.front().Next(now.monotonic_us);
    if (!keys) return std::unexpected(keys.error());
    for (StoredKey& key : *keys) listed_.Add(std::move(key));
    if (!scans_.front().is_done()) break;
    scans_.pop_front();
  }
  source_.Begin(listed_.Take(now.monotonic_us, /*is_urgent=*/true));
  return false;
}

// Begins the next stage. Returns true if none is left.
std::expected<bool, std::string> Comparison::GoOn(Now now) {
  constexpr int64_t kLookAgainUs = 300'000;
  if (stage_ == Stage::kMapping) {
    stage_ = Stage::kSourceKeys;
    for (const Primary& primary : source_map_.primaries())
      scans_.emplace_back(dialer_, primary.address, databases_);
  } else if (stage_ == Stage::kSourceKeys) {
    stage_ = Stage::kOwnKeys;
    scans_.emplace_back(dialer_, own_map_.options().address, databases_);
  } else if (suspects_.empty()) {
    return true;
  } else if (now.monotonic_us >= look_at_us_) {
    stage_ = Stage::kSuspects;
    ++looks_;
    look_at_us_ = now.monotonic_us + kLookAgainUs;
    for (const StoredKey& key : std::exchange(suspects_, {})) listed_.Add(key);
  }
  return false;
}

// Of this server's keys, those that the source has too were compared in the stage before.
std::expected<void, std::string> Comparison::TakeRound(Now now) {
  if (auto round = source_.Take(now.monotonic_us, now.unix_ms())) {
    if (!*round) return std::unexpected(round->error());
    theirs_ = std::move(**round);
    listed_.NoteCopied(theirs_, now.monotonic_us);
    if (stage_ == Stage::kOwnKeys)
      std::erase_if(theirs_, [](const DumpedKey& each) { return !each.payload.empty(); });
    std::vector<StoredKey> keys;
    keys.reserve(theirs_.size());
    for (const DumpedKey& each : theirs_) keys.push_back(each.key);
    own_.Begin(keys);
  }
  const auto round = own_.Take(now.monotonic_us, now.unix_ms());
  if (round && !*round) return std::unexpected(round->error());
  for (size_t i = 0; round && i < theirs_.size(); ++i) Note(theirs_[i], (**round)[i]);
  return {};
}

std::optional<Comparison::Difference> Comparison::Compare(const DumpedKey& theirs,
                                                          const DumpedKey& ours) const {
  constexpr int64_t kInexactMs = 2000;
  if (ours.payload.empty()) return Difference::kOnlyAtSource;
  if (theirs.payload.empty()) return Difference::kOnlyHere;
  if (!HoldSameValue(theirs.payload, ours.payload)) return Difference::kValue;
  const int64_t expected = std::min(theirs.expire_at.value_or(0), cluster::kMaxExpireAt);
  const int64_t apart_ms = std::abs(expected - ours.expire_at.value_or(0));
  if (apart_ms > (source_.has_exact_expiries() ? 0 : kInexactMs)) return Difference::kExpiry;
  return std::nullopt;
}

void Comparison::Note(const DumpedKey& theirs, const DumpedKey& ours) {
  constexpr size_t kMostSuspects = 100'000;
  constexpr size_t kMostExamples = 20;
  if (theirs.payload.empty() && ours.payload.empty()) return;
  const auto difference = Compare(theirs, ours);
  if (difference && on_difference_ && on_difference_(theirs.key, *difference)) return;
  if (!difference) {
    ++equal_;
  } else if (looks_ < kLooksAtSuspects && suspects_.size() < kMostSuspects) {
    suspects_.insert(theirs.key);
  } else {
    const auto kind = static_cast<size_t>(*difference);
    ++differences_[kind];
    if (examples_.size() < kMostExamples)
      examples_.push_back(std::string(kNamesOfDifferences[kind]) + ": " +
                          NameOfKey(theirs.key.first, theirs.key.second));
  }
}

uint64_t Comparison::CountDifferent() const {
  return std::ranges::fold_left(differences_, uint64_t{0}, std::plus());
}

void Comparison::Reply(resp::ReplyWriter& reply) const {
  const auto add = [&reply](std::string_view name, uint64_t count) {
    reply.Bulk(name);
    reply.Integer(static_cast<int64_t>(count));
  };
  reply.Map(differences_.size() + 3);
  add("equal", equal_);
  add("different", CountDifferent());
  for (size_t i = 0; i < differences_.size(); ++i) add(kNamesOfDifferences[i], differences_[i]);
  reply.Bulk("examples");
  reply.Array(examples_.size());
  for (const std::string& example : examples_) reply.Bulk(example);
}

}  // namespace cartwheel::server
