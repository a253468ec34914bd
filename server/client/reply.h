// A finished reply as a value, for when it is not written straight to the client's output.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cluster/wire/forward.h"
#include "resp/reply_writer.h"

namespace cartwheel::server {

using cluster::ReplySummary;
using cluster::Status;

struct Reply {
  std::string bytes;         // the RESP bytes for the client
  ReplySummary summary{};    // status and integer result, so the server need not parse `bytes`
  bool uncommitted = false;  // the reply depends on changes that this turn has yet to commit
};

// An error text with a Status that tells the server which kind of failure it is.
struct Failure {
  std::string_view text;
  Status status = Status::kError;
};

// `text` begins with the error code, such as "ERR". Errors are the same in RESP2 and RESP3.
Reply ErrorReply(std::string_view text, Status status = Status::kError);
inline Reply ErrorReply(const Failure& failure) {
  return ErrorReply(failure.text, failure.status);
}
Reply IntegerPairReply(int64_t first, int64_t second);
Reply IntegerReply(int64_t integer);
Reply NullArrayReply(resp::Protocol protocol);
Reply OkReply();

// Returns the text of an error reply, or "" for any other reply. Use it only for statistics and
// messages: logic should test the Status.
inline std::string_view ErrorTextOf(std::string_view bytes) {
  return bytes.starts_with('-') ? bytes.substr(1, bytes.find('\r') - 1) : std::string_view();
}

}  // namespace cartwheel::server
