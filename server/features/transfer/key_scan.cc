#include "server/features/transfer/key_scan.h"

#include <span>
#include <utility>

#include "server/features/transfer/key_reader.h"
#include "server/features/transfer/source_info.h"

namespace cartwheel::server {

KeyScan::KeyScan(Dialer& dialer, const SourceAddress& address, int databases)
    : client_(dialer, address), databases_(static_cast<uint64_t>(databases)) {
  if (address.is_self()) TakeAllDatabases();
}

void KeyScan::TakeAllDatabases() {
  left_.emplace();
  for (uint64_t i = databases_; i > 0; --i) left_->push_back(static_cast<cluster::Database>(i - 1));
}

std::expected<std::vector<StoredKey>, std::string> KeyScan::Next(int64_t now_us) {
  constexpr int64_t kAskAgainUs = 250'000;
  constexpr int64_t kPatienceUs = 120'000'000;
  std::expected<std::vector<StoredKey>, std::string> keys;
  if (auto answers = client_.Take(now_us)) {
    if (*answers && !((*answers)->back().is_error && ReadMayPass((*answers)->back().text))) {
      troubled_since_us_.reset();
      keys = OnAnswers(**answers);
    } else if (now_us - troubled_since_us_.value_or(now_us) > kPatienceUs) {
      return std::unexpected(*answers ? (*answers)->back().text : answers->error());
    } else {
      troubled_since_us_ = troubled_since_us_.value_or(now_us);
      ask_at_us_ = now_us + kAskAgainUs;
    }
  }
  if (!keys || is_done() || client_.is_asking() || now_us < ask_at_us_) return keys;
  if (left_) {
    client_.Try({"SELECT", std::to_string(left_->back())});
    client_.Try({"SCAN", cursor_, "COUNT", "1000"});
  } else {
    client_.Try({"INFO", "keyspace"});
  }
  return keys;
}

std::expected<std::vector<StoredKey>, std::string> KeyScan::OnAnswers(
    std::vector<FlatReply>& answers) {
  std::vector<StoredKey> keys;
  if (is_guessing_ && left_->back() != 0 && answers[0].is_error) {  // it has no more databases
    left_->clear();
    return keys;
  }
  for (const FlatReply& answer : answers) {
    if (answer.is_error)
      return std::unexpected(NameOfServer(client_.address()) + " answers " + answer.text);
  }
  if (!left_) {
    std::vector<cluster::Database> used;
    for (const auto& [database, count] : ParseSourceInfo(answers[0].text).keys) {
      if (database >= databases_) return std::unexpected(NoSuchDatabase(database, databases_));
      used.insert(used.begin(), static_cast<cluster::Database>(database));
    }
    is_guessing_ = used.empty();
    left_ = std::move(used);
    if (is_guessing_) TakeAllDatabases();
    return keys;
  }
  std::vector<std::string>& items = answers.back().items;
  if (items.empty())
    return std::unexpected(NameOfServer(client_.address()) + " answers SCAN without a cursor");
  for (std::string& key : std::span(items).subspan(1))
    keys.emplace_back(left_->back(), std::move(key));
  cursor_ = items[0];
  if (cursor_ == "0") left_->pop_back();
  return keys;
}

}  // namespace cartwheel::server
