#include "server/config/secret_files.h"

#include <algorithm>
#include <filesystem>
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
    {"requirepass-also", &Config::requirepass_also_file, &Config::requirepass_also},
    {"cluster-secret", &Config::cluster_secret_file, &Config::cluster_secret},
    {"cluster-secret-also", &Config::cluster_secret_also_file, &Config::cluster_secret_also},
    {"tls-key-file-pass", &Config::tls_key_file_pass_file, &Config::tls_key_file_pass}};

// A second secret is there only during a change. An empty first password would open the node.
std::expected<std::string, std::string> SecretIn(const std::string& path, bool is_second) {
  std::error_code error;
  if (is_second && !std::filesystem::exists(path, error) && !error) return "";
  auto text = ReadConfigFile(path);
  if (!text) return text;
  text->erase(text->find_last_not_of("\r\n") + 1);
  if (text->empty() && !is_second) return std::unexpected(fmt::format("'{}' is empty", path));
  if (text->contains('\n')) return std::unexpected(fmt::format("'{}' has several lines", path));
  return text;
}

}  // namespace

std::expected<void, std::string> ReadSecretFiles(Config& config) {
  for (const auto& [option, secret] : SecretsInUse(config)) {
    if (!secret.empty())
      return std::unexpected(fmt::format("{0}-file: {0} is set too; choose one", option));
  }
  const auto secrets = SecretsInFiles(config);
  if (!secrets) return std::unexpected(secrets.error());
  for (const auto& [option, secret] : *secrets)
    config.*std::ranges::find(kSecretFiles, option, &SecretFile::option)->secret = secret;
  return {};
}

Secrets SecretsInUse(const Config& config) {
  Secrets secrets;
  for (const auto& [option, path, secret] : kSecretFiles) {
    if (!(config.*path).empty()) secrets.emplace(option, config.*secret);
  }
  return secrets;
}

std::expected<Secrets, std::string> SecretsInFiles(const Config& config) {
  Secrets secrets;
  for (const auto& [option, path, secret] : kSecretFiles) {
    if ((config.*path).empty()) continue;
    auto text = SecretIn(config.*path, option.ends_with("-also"));
    if (!text) return std::unexpected(fmt::format("{}-file: {}", option, text.error()));
    secrets.emplace(option, *std::move(text));
  }
  return secrets;
}

bool ComesFromFile(std::string_view option, const Config& config) {
  const auto* const found = std::ranges::find(kSecretFiles, option, &SecretFile::option);
  return found != std::end(kSecretFiles) && !(config.*found->path).empty();
}

}  // namespace cartwheel::server
