// What metrics-port answers, and to which users. Nothing can be changed through it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/client/session.h"
#include "server/watch/long_work.h"

namespace cartwheel::server {

// Returns the response to all bytes of a connection so far, or nullopt if more have to come.
std::optional<std::string> AnswerHttp(const Parts& parts, const LongWork& work,
                                      const Endpoint& peer, std::string_view bytes, Now now);

}  // namespace cartwheel::server
