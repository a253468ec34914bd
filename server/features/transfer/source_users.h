// The users of a source, for the cutover of an import: an application that logs in there has to be
// able to log in here.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "server/invoke/access_control.h"

namespace cartwheel::server {

// `lines` are those of the source's ACL LIST. With `brings`, its users replace those of their names
// here. Returns the names of the users that can log in there, and not here with the same password.
//
// An open default user is neither brought nor missed: it would open this server.
std::vector<std::string> TakeSourceUsers(std::span<const std::string> lines, bool brings,
                                         AccessControl& access, Now now);

}  // namespace cartwheel::server
