#include "server/transfer/source_client.h"

#include <algorithm>
#include <array>
#include <utility>

#include "server/text/info_text.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using SourceVersion = std::array<int64_t, 3>;

SourceVersion ParseSourceVersion(std::string_view text) {
  SourceVersion version{};
  for (int64_t& part : version) {
    const std::string_view digits = text.substr(0, text.find('.'));
    part = ParseInteger(digits).value_or(0);
    text.remove_prefix(std::min(digits.size() + 1, text.size()));
  }
  return version;
}

}  // namespace

void SourceClient::Ask(std::initializer_list<std::string_view> args) {
  if (link_.state == SourceLink::State::kClosed || (link_.end && !is_asking())) {
    link_.Dial(address_);
    replies_ = {};
    logs_in_ = true;
  }
  if (asked_++ == 0) heard_us_.reset();
  AppendRequest(args, link_.output);
}

std::optional<SourceClient::Answers> SourceClient::Take(int64_t now_us) {
  constexpr int64_t kSilentUs = 10'000'000;
  constexpr size_t kLongestReply = 1UL << 30;
  if (!is_asking()) return std::nullopt;
  if (!heard_us_ || !link_.input.empty()) heard_us_ = now_us;
  replies_.Feed(std::exchange(link_.input, {}));
  while (auto reply = replies_.Next()) {
    if (reply->is_error) return GiveUp("the source answers " + reply->text);
    if (!std::exchange(logs_in_, false)) answers_.push_back(*std::move(reply));
    if (answers_.size() < asked_) continue;
    asked_ = 0;
    return std::exchange(answers_, {});
  }
  if (link_.end) return GiveUp("the source cannot be asked: " + *link_.end);
  if (replies_.bytes() > kLongestReply) return GiveUp("the source answers with more than 1 GiB");
  if (now_us - *heard_us_ > kSilentUs) return GiveUp("the source does not answer");
  return std::nullopt;
}

SourceClient::Answers SourceClient::GiveUp(std::string why) {
  link_ = {};
  answers_.clear();
  asked_ = 0;
  return std::unexpected(std::move(why));
}

SourceInfo ParseSourceInfo(std::string_view text) {
  InfoFields fields = FieldsOfInfo(text);
  const SourceVersion version = ParseSourceVersion(fields["redis_version"]);
  SourceInfo info{.history = std::string(fields["master_replid"]),
                  .offset = ParseInteger(fields["master_repl_offset"]),
                  .is_replica = fields["role"] != "master",
                  .has_own_writes = fields["slave_read_only"] == "0",
                  .is_in_cluster = fields["cluster_enabled"] == "1",
                  .tells_expiry_times = version[0] >= 7,
                  .fences_scripts = version >= SourceVersion{6, 2, 7}};
  for (const auto& [name, value] : fields) {
    if (name.starts_with("db") && value.starts_with("keys="))
      info.keys +=
          static_cast<uint64_t>(ParseInteger(value.substr(5, value.find(',') - 5)).value_or(0));
  }
  return info;
}

}  // namespace cartwheel::server
