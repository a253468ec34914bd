// A look at a running source that changes nothing, and ends with one reply.
#pragma once

#include <expected>
#include <string>

#include "resp/reply_writer.h"
#include "server/text/now.h"

namespace cartwheel::server {

class Inspection {
 public:
  virtual ~Inspection() = default;

  // Does a bounded piece of work. Returns whether it is over, or why it has failed.
  virtual std::expected<bool, std::string> Work(Now now) = 0;
  // Only once it is over.
  virtual void Reply(resp::ReplyWriter& reply) const = 0;
};

}  // namespace cartwheel::server
