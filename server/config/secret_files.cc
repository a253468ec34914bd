#include "server/config/secret_files.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/config/config_file.h"

namespace cartwheel::server {
namespace {

struct SecretFile {
  std::string_view option;  // with "-file" behind it, that of the path
  std::string Config::* path;
  std::string Config::* secret;
};

constexpr SecretFile kSecretFiles[] = {
    {"requirepass", &Config::requirepass_file, &Config::requirepass},
    {"cluster-secret", &Config::cluster_secret_file, &Config::cluster_secret},
    {"tls-key-file-pass", &Config::tls_key_file_pass_file, &Config::tls_key_file_pass}};

}  // namespace

std::expected<void, std::string> ReadSecretFiles(Config& config) {
  for (const auto& [option, path, secret] : kSecretFiles) {
    if ((config.*path).empty()) continue;
    const auto fail = [name = option](const std::string& why) {
      return std::unexpected(fmt::format("{}-file: {}", name, why));
    };
    if (!(config.*secret).empty()) return fail(fmt::format("{} is set too; choose one", option));
    auto text = ReadConfigFile(config.*path);
    if (!text) return fail(text.error());
    text->erase(text->find_last_not_of("\r\n") + 1);
    // An empty password would open the node.
    if (text->empty()) return fail(fmt::format("'{}' is empty", config.*path));
    if (text->contains('\n')) return fail(fmt::format("'{}' has several lines", config.*path));
    config.*secret = *std::move(text);
  }
  return {};
}

bool ComesFromFile(std::string_view option, const Config& config) {
  const auto* const found = std::ranges::find(kSecretFiles, option, &SecretFile::option);
  return found != std::end(kSecretFiles) && !(config.*found->path).empty();
}

}  // namespace cartwheel::server
