// The fields of a reply that is a map: a name, then its value.
#pragma once

#include <cstdint>
#include <string_view>

#include "resp/reply_writer.h"

namespace cartwheel::server {

inline void AddText(resp::ReplyWriter& reply, std::string_view name, std::string_view value) {
  reply.Bulk(name);
  reply.Bulk(value);
}

inline void AddInteger(resp::ReplyWriter& reply, std::string_view name, uint64_t value) {
  reply.Bulk(name);
  reply.Integer(static_cast<int64_t>(value));
}

inline void AddDouble(resp::ReplyWriter& reply, std::string_view name, double value) {
  reply.Bulk(name);
  reply.Double(value);
}

}  // namespace cartwheel::server
