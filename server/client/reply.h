// A reply that is made in one place and sent from another.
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
  std::string bytes;         // for the client
  ReplySummary summary{};    // for the server
  bool uncommitted = false;  // it shows or made changes that this turn has yet to commit
};

// An error that means more than Status::kError.
struct Failure {
  std::string_view text;
  Status status = Status::kError;
};

// `text` begins with its code, as "ERR". An error has the same bytes in both protocols.
Reply ErrorReply(std::string_view text, Status status = Status::kError);
inline Reply ErrorReply(const Failure& failure) {
  return ErrorReply(failure.text, failure.status);
}
Reply IntegerReply(int64_t integer);
Reply NullArrayReply(resp::Protocol protocol);
Reply OkReply();

// Returns the text of an error reply, or "" for any other. It is for statistics and for people.
inline std::string_view ErrorTextOf(std::string_view bytes) {
  return bytes.starts_with('-') ? bytes.substr(1, bytes.find('\r') - 1) : std::string_view();
}

}  // namespace cartwheel::server
