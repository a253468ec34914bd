#include "server/features/transfer/notice_link.h"

#include <span>
#include <utility>

#include "server/features/transfer/source_info.h"

namespace cartwheel::server {

NoticeLink::News NoticeLink::Work(int64_t now_us, bool reads) {
  constexpr int64_t kPingEveryUs = 1'000'000;
  constexpr int64_t kSilentUs = 60'000'000;
  constexpr int64_t kDialAgainUs = 200'000;
  News news;
  if (stage_ == Stage::kTime) {
    if (now_us < due_us_) return news;
    link_ = dialer_.Dial(address_);
    replies_ = {};
    stage_ = Stage::kLogin;
    due_us_ = now_us + kSilentUs;
  }
  if (!link_->input.empty()) due_us_ = now_us + kSilentUs;
  if (!reads) return news;
  replies_.Feed(std::exchange(link_->input, {}));
  while (const auto reply = replies_.Next()) OnReply(*reply, news);
  if (link_->end || now_us >= due_us_) {
    trouble_ = link_->end.value_or("it is silent");
    MoveTo(address_);
    due_us_ = now_us + kDialAgainUs;
  } else if (stage_ == Stage::kListening && now_us >= ping_at_us_) {
    ping_at_us_ = now_us + kPingEveryUs;
    Ping();
  }
  return news;
}

void NoticeLink::MoveTo(SourceAddress address) {
  address_ = std::move(address);
  link_.reset();
  stage_ = Stage::kTime;
  pings_ = echoes_ = awaited_echo_ = 0;
  due_us_ = 0;
}

void NoticeLink::OnReply(const FlatReply& reply, News& news) {
  switch (stage_) {
    case Stage::kTime:
    case Stage::kLogin:
      if (reply.is_error) link_->end = "it answers " + reply.text;
      stage_ = Stage::kOption;
      return AppendRequest({"CONFIG", "GET", "notify-keyspace-events"}, link_->output);
    case Stage::kOption: {
      letters_ = reply.items.size() == 2 ? reply.items[1] : "";
      channels_ = letters_.contains('E') ? 'E' : letters_.contains('K') ? 'K' : '\0';
      if (channels_ != 0 && letters_.contains('A')) return Subscribe(Way::kNotifications);
      stage_ = Stage::kId;
      return AppendRequest({"CLIENT", "ID"}, link_->output);
    }
    case Stage::kId:
      if (reply.is_error) return Subscribe(Way::kUnsure);
      stage_ = Stage::kTracking;
      return AppendRequest({"CLIENT", "TRACKING", "ON", "REDIRECT", reply.text, "BCAST"},
                           link_->output);
    case Stage::kTracking: return Subscribe(reply.is_error ? Way::kUnsure : Way::kTracking);
    case Stage::kSubscribed:
      if (reply.is_error) way_ = Way::kUnsure;
      stage_ = Stage::kListening;
      trouble_.clear();
      news.has_begun = true;
      return;
    case Stage::kListening: return OnMessage(reply, news);
  }
}

void NoticeLink::Subscribe(Way way) {
  way_ = way;
  stage_ = Stage::kSubscribed;
  if (way == Way::kTracking)
    return AppendRequest({"SUBSCRIBE", "__redis__:invalidate"}, link_->output);
  AppendRequest({"PSUBSCRIBE", channels_ == 'E'   ? "__keyevent@*"
                               : channels_ == 'K' ? "__keyspace@*"
                                                  : "__key*@*"},
                link_->output);
}

// A notification is "pmessage PATTERN __keyspace@0__:KEY EVENT", or has the key last. Tracking
// sends "message CHANNEL KEY...". Anything else answers a PING.
void NoticeLink::OnMessage(const FlatReply& message, News& news) {
  const std::vector<std::string>& items = message.items;
  if (items.size() >= 2 && items[0] == "message") {
    for (const std::string& key : std::span(items).subspan(2))
      news.notices.push_back({std::nullopt, key});
  } else if (items.size() == 4 && items[0] == "pmessage") {
    constexpr size_t kDatabaseAt = std::string_view("__keyspace@").size();
    const std::string_view channel = items[2];
    const bool names_key = channel.starts_with("__keyspace@");
    const size_t end = channel.find("__:", kDatabaseAt);
    if (end == channel.npos || !(names_key || channel.starts_with("__keyevent@"))) return;
    // The import's own DUMP of a key that is gone would be news again.
    if ((names_key ? items[3] : channel.substr(end + 3)) == "keymiss") return;
    news.notices.push_back({NumberInInfo(channel.substr(kDatabaseAt, end - kDatabaseAt)),
                            names_key ? std::string(channel.substr(end + 3)) : items[3]});
  } else {
    ++echoes_;
  }
}

void NoticeLink::AskForEcho() {
  if (stage_ == Stage::kListening) Ping();
  awaited_echo_ = pings_;
}

void NoticeLink::Ping() {
  ++pings_;
  AppendRequest({"PING"}, link_->output);
}

}  // namespace cartwheel::server
