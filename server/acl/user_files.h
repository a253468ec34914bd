// Users in files: the `user` lines of the configuration, or the aclfile.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "server/acl/user.h"
#include "server/config/config.h"

namespace cartwheel::server {

// The error names file and line of all that is wrong, one on a line.
std::expected<Users, std::string> ReadUsers(const Config& config);
std::expected<Users, std::string> ParseAclFile(std::string_view text, std::string_view name,
                                               bool all_channels);
// An aclfile has no quotes. The error names a user that it therefore cannot hold.
std::expected<std::string, std::string> FormatAclFile(const Users& users);
// Returns the text of a configuration with these users in the place of its own.
std::string WithUserLines(std::string_view text, const Users& users);

}  // namespace cartwheel::server
