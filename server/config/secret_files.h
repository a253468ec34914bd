// Secrets that stand in files of their own, as Kubernetes, Docker and systemd hand them over.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>

#include "server/config/config.h"

namespace cartwheel::server {

// Sets requirepass and its like from the files that the options name. The error names the option.
std::expected<void, std::string> ReadSecretFiles(Config& config);

// The secrets of the options that name a file, by the names of these secrets' options.
using Secrets = std::map<std::string, std::string>;
Secrets SecretsInUse(const Config& config);
std::expected<Secrets, std::string> SecretsInFiles(const Config& config);

// Whether the option has its value from such a file. CONFIG REWRITE does not write that value.
bool ComesFromFile(std::string_view option, const Config& config);

}  // namespace cartwheel::server
