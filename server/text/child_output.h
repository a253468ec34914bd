// Runs a command of the operator's configuration, and waits for what it prints.
#pragma once

#include <functional>
#include <string>

#include "server/text/or_error.h"

namespace cartwheel::server {

// The command is a line for /bin/sh. It is killed after a minute, or once `is_stopped` returns
// true. The error is a text like "has ended with status 1".
OrError<std::string> OutputOfCommand(const std::string& command,
                                     const std::function<bool()>& is_stopped);

}  // namespace cartwheel::server
