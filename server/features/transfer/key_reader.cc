#include "server/features/transfer/key_reader.h"

#include <algorithm>
#include <utility>

#include "server/ops/redis_dump.h"
#include "server/text/text.h"

namespace cartwheel::server {

void KeyReader::Begin(const std::vector<StoredKey>& keys) {
  for (const StoredKey& key : keys) {
    keys_.push_back({key});
    Ask({.index = keys_.size() - 1});
  }
}

void KeyReader::Ask(Wanted wanted) {
  const auto& [database, key] = keys_[wanted.index].key;
  const SourceAddress& address = wanted.redirect ? *wanted.redirect : map_.PrimaryOf(key).address;
  auto found = lanes_.find(address.name());
  if (found == lanes_.end()) found = lanes_.emplace(address.name(), Lane{{dialer_, address}}).first;
  Lane& lane = found->second;
  const auto ask = [&](SourceClient::Words args) {
    if (wanted.asks) lane.client.Ask({"ASKING"});
    lane.client.Try(args);
    lane.requests += wanted.asks ? 2 : 1;
    return lane.requests - 1;
  };
  if (std::exchange(lane.selected, database) != database) ask({"SELECT", std::to_string(database)});
  const size_t expiry_at = ask({address.is_self()     ? "DYN.DUMP"
                                : has_exact_expiries_ ? "PEXPIRETIME"
                                                      : "PTTL",
                                key});
  const size_t value_at = address.is_self() ? expiry_at : ask({"DUMP", key});
  lane.asked.push_back({std::move(wanted), expiry_at, value_at});
}

std::optional<KeyReader::Result> KeyReader::Take(int64_t now_us, int64_t now_ms) {
  constexpr int64_t kAskAgainUs = 100'000;
  constexpr int64_t kPatienceUs = 120'000'000;  // for a failover
  if (!is_reading()) return std::nullopt;
  bool is_asking = false;
  for (auto& [name, lane] : lanes_) {
    if (auto answers = lane.client.Take(now_us)) OnAnswers(lane, *std::move(answers), now_ms);
    is_asking = is_asking || lane.client.is_asking();
  }
  if (is_asking || now_us < ask_at_us_) return std::nullopt;
  if (!trouble_.empty() && error_.empty()) {
    if (!troubled_since_us_) troubled_since_us_ = now_us;
    if (now_us - *troubled_since_us_ > kPatienceUs) error_ = trouble_;
    trouble_.clear();
    ask_at_us_ = now_us + kAskAgainUs;
    return std::nullopt;
  }
  if (!wanted_.empty() && error_.empty()) {
    for (Wanted& wanted : std::exchange(wanted_, {})) Ask(std::move(wanted));
    return std::nullopt;
  }
  troubled_since_us_.reset();
  trouble_.clear();
  wanted_.clear();
  std::vector<DumpedKey> keys = std::exchange(keys_, {});
  if (!error_.empty()) return std::unexpected(std::exchange(error_, {}));
  return keys;
}

void KeyReader::OnAnswers(Lane& lane, SourceClient::Answers answers, int64_t now_ms) {
  lane.requests = 0;
  lane.selected.reset();
  const bool tells_time_left = !has_exact_expiries_;
  size_t next = 0;
  const FlatReply* refused_select = nullptr;
  for (Asked& asked : std::exchange(lane.asked, {})) {
    if (!answers) {
      trouble_ = answers.error();
      wanted_.push_back({.index = asked.wanted.index});
      continue;
    }
    // Between two keys stand only SELECT and ASKING, and a refused ASKING has ended the round.
    for (; next < asked.expiry_at; ++next) {
      if ((*answers)[next].is_error) refused_select = &(*answers)[next];
    }
    next = asked.value_at + 1;
    const FlatReply& expiry = (*answers)[asked.expiry_at];
    FlatReply& value = (*answers)[asked.value_at];
    if (refused_select != nullptr || expiry.is_error || value.is_error) {
      const FlatReply& error = refused_select != nullptr ? *refused_select
                               : value.is_error          ? value
                                                         : expiry;
      OnError(lane, std::move(asked.wanted), error.text);
      continue;
    }
    if (value.is_null) continue;
    DumpedKey& key = keys_[asked.wanted.index];
    const bool has_both = value.items.size() == 2;
    const int64_t ms = ParseInteger(has_both ? value.items[0] : expiry.text).value_or(-1);
    const int64_t since_ms = tells_time_left ? now_ms : 0;
    if (ms >= 0) key.expire_at = since_ms + std::min(ms, INT64_MAX - since_ms);
    key.payload = std::move(has_both ? value.items[1] : value.text);
    if (key.payload.size() <= kDumpFooterBytes)
      error_ = "the DUMP of " + NameOfKey(key.key.first, key.key.second) + " cannot be read";
  }
}

// A redirection is "MOVED SLOT HOST:PORT", or the same with ASK.
void KeyReader::OnError(const Lane& lane, Wanted wanted, const std::string& error) {
  constexpr int kMostRedirections = 3;
  const SourceAddress& address = lane.client.address();
  const auto& [database, key] = keys_[wanted.index].key;
  const std::string why =
      NameOfServer(address) + " answers " + error + " for " + NameOfKey(database, key);
  const bool redirects = error.starts_with("MOVED ") || error.starts_with("ASK ");
  if (redirects && map_.kind() == SourceMap::Kind::kCluster) {
    wanted.asks = error.starts_with("ASK ");
    wanted.redirect = WithEndpoint(address, error.substr(error.rfind(' ') + 1));
    if (wanted.redirect && ++wanted.redirections <= kMostRedirections)
      return wanted_.push_back(std::move(wanted));
    trouble_ = why;
  } else if (error.contains("unknown command") && ToLower(error).contains("pexpiretime")) {
    has_exact_expiries_ = false;
  } else {
    (ReadMayPass(error) ? trouble_ : error_) = why;
  }
  wanted_.push_back({.index = wanted.index});
}

bool ReadMayPass(std::string_view error) {
  return MayPass(error) || error.starts_with("LOADING") || error.starts_with("MASTERDOWN");
}

}  // namespace cartwheel::server
