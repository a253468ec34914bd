// An ordinary client of a Redis, or of this server. It asks in rounds: several requests, then all
// their replies. It connects when it has to.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "server/features/transfer/source_link.h"
#include "server/features/transfer/talk.h"

namespace cartwheel::server {

class SourceClient {
 public:
  using Answers = std::expected<std::vector<FlatReply>, std::string>;
  using Words = std::initializer_list<std::string_view>;

  // The dialer outlives it.
  SourceClient(Dialer& dialer, SourceAddress address)
      : dialer_(dialer), address_(std::move(address)) {}

  // Adds a request to the round. Its error ends the round.
  void Ask(Words args) { Add(args, /*may_fail=*/false); }
  // The same, but its error is an answer like any other.
  void Try(Words args) { Add(args, /*may_fail=*/true); }
  void TryAll(Args args) { Add(args, /*may_fail=*/true); }
  bool is_asking() const { return !may_fail_.empty(); }
  // Returns the round's replies, or why it has failed; nullopt while some are missing.
  std::optional<Answers> Take(int64_t now_us);

  // A round that is under way is dropped.
  void MoveTo(SourceAddress address);
  const SourceAddress& address() const { return address_; }
  // A Sentinel often has no password where its primary has one.
  void TryWithoutPasswordToo() { needs_login_ = false; }

 private:
  void Add(Args args, bool may_fail);
  Answers GiveUp(const std::string& what);

  Dialer& dialer_;
  SourceAddress address_;
  DialledLink link_;
  IncomingReplies replies_;
  std::vector<FlatReply> answers_;
  std::vector<bool> may_fail_;  // of each request of the round
  bool logs_in_ = false;
  bool needs_login_ = true;
  std::string login_error_;
  std::optional<int64_t> heard_us_;
};

// Returns "the source at HOST:PORT", or "this server".
std::string NameOfServer(const SourceAddress& address);

}  // namespace cartwheel::server
