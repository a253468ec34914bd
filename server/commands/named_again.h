// Commands such as COMMAND INFO describe a thing as often as they name it. A description is far
// longer than a name, so the limit of ops/repeats.h holds for them too.
#pragma once

#include <cstddef>

#include "resp/reply_writer.h"
#include "server/ops/repeats.h"

namespace cartwheel::server {

// Returns false if the reply, which began at `begin`, has grown past the limit. The error has then
// taken its place.
inline bool CheckDescriptions(resp::ReplyWriter& reply, size_t begin) {
  if (reply.size() - begin <= kMostRepeatedBytes) return true;
  reply.TakeBack(begin, reply.size());
  reply.Error(kRepeatsTooMuch);
  return false;
}

}  // namespace cartwheel::server
