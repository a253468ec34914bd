// Hears which keys change at a source that has no replicas: by keyspace notifications, or else by
// CLIENT TRACKING. Neither tells of SWAPDB or of the groups of a stream.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/features/transfer/source_link.h"
#include "server/features/transfer/talk.h"

namespace cartwheel::server {

class NoticeLink {
 public:
  enum class Way : uint8_t {
    kUnsure,  // it hears the notifications that happen to be on, if any
    kNotifications,
    kTracking,
  };
  struct Notice {
    std::optional<uint64_t> database;  // tracking does not tell it
    std::string key;
  };
  struct News {
    bool has_begun = false;  // it listens from now on, and has missed what came before
    std::vector<Notice> notices{};
  };

  // The dialer outlives it.
  NoticeLink(Dialer& dialer, SourceAddress address)
      : dialer_(dialer), address_(std::move(address)) {}

  // Without `reads` it only keeps the connection.
  News Work(int64_t now_us, bool reads);
  void MoveTo(SourceAddress address);

  // is_caught_up() becomes true once all changes before this call were told.
  void AskForEcho();
  bool is_caught_up() const { return stage_ == Stage::kListening && echoes_ >= awaited_echo_; }

  Way way() const { return way_; }
  // Whether it relies on notifications now, and the source's option when it began to.
  bool is_notified() const { return stage_ == Stage::kListening && way_ == Way::kNotifications; }
  const std::string& letters() const { return letters_; }
  // Why the connection is lost; empty while it is not.
  const std::string& trouble() const { return trouble_; }

 private:
  // What it waits for.
  enum class Stage : uint8_t { kTime, kLogin, kOption, kId, kTracking, kSubscribed, kListening };

  void OnReply(const FlatReply& reply, News& news);
  void Subscribe(Way way);
  void OnMessage(const FlatReply& message, News& news);
  void Ping();

  Dialer& dialer_;
  SourceAddress address_;
  DialledLink link_;
  IncomingReplies replies_;
  Stage stage_ = Stage::kTime;
  Way way_ = Way::kUnsure;
  std::string letters_;  // of notify-keyspace-events
  char channels_ = 0;    // 'K' or 'E', if CONFIG GET has told that these are on
  uint64_t pings_ = 0;
  uint64_t echoes_ = 0;
  uint64_t awaited_echo_ = 0;
  int64_t due_us_ = 0;  // to dial, or to give up a silent source
  int64_t ping_at_us_ = 0;
  std::string trouble_;
};

}  // namespace cartwheel::server
