#include "server/features/options/option_changes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/acl/user_files.h"
#include "server/config/cluster_config.h"
#include "server/config/config_file.h"
#include "server/config/local_nodes.h"
#include "server/execute/stored_items.h"
#include "server/features/options/cache_mark.h"
#include "server/peers/node_driver.h"
#include "server/peers/node_options.h"
#include "server/text/cores.h"
#include "server/text/file.h"
#include "server/text/log.h"
#include "server/text/process.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Returns the first option that begins so, or "".
std::string OptionAmong(Args names_and_values, std::string_view prefix) {
  for (size_t i = 0; i < names_and_values.size(); i += 2) {
    if (std::string name = ToLower(names_and_values[i]); name.starts_with(prefix)) return name;
  }
  return "";
}

}  // namespace

OptionChanges::Result OptionChanges::Set(Args names_and_values, Now now) {
  const Config before = config_;
  if (Result set = SetConfig(config_, names_and_values); !set) return set;
  if (Result checked = Check(names_and_values, before); !checked) {
    config_ = before;
    return checked;
  }
  // A second password without a first one must not take away those of ACL SETUSER.
  const std::string of_password = OptionAmong(names_and_values, "requirepass");
  const bool has_password = !before.requirepass.empty() || !config_.requirepass.empty();
  if (of_password == "requirepass" || (!of_password.empty() && has_password))
    access_.TakeRequirepass(now);
  Apply(before, now);
  return {};
}

// The certificates come last, as they are in use once they are loaded.
OptionChanges::Result OptionChanges::Check(Args names_and_values, const Config& before) {
  if (config_.dyn_r != before.dyn_r && config_.dyn_r > config_.dyn_n)
    return SetFailed("dyn-r", fmt::format("R must be between 1 and N={}", config_.dyn_n));
  if (config_.dyn_w != before.dyn_w && config_.dyn_w > config_.dyn_n)
    return SetFailed("dyn-w", fmt::format("W must be between 1 and N={}", config_.dyn_n));
  if (const int wanted = config_.maxclients; wanted > before.maxclients) {
    const int fit = RaiseFileLimit(wanted, before.cluster_nodes.size(),
                                   IoThreadsOf(config_.io_threads, config_.cluster_local_nodes));
    if (fit < wanted) {
      return SetFailed("maxclients",
                       "The operating system is not able to handle the specified number of "
                       "clients, try with " +
                           std::to_string(fit));
    }
  }
  if (config_.protected_mode != before.protected_mode ||
      config_.cluster_secret != before.cluster_secret) {
    const auto cluster = ClusterConfigOf(config_);
    if (const auto why = cluster ? WhyBusIsUnprotected(config_, *cluster) : std::nullopt)
      return SetFailed(before.protected_mode ? "cluster-secret" : "protected-mode", *why);
  }
  const std::string of_tls = OptionAmong(names_and_values, "tls-");
  if (const auto loaded = of_tls.empty() ? TlsContext::Result() : tls_.Load(config_); !loaded)
    return SetFailed(of_tls, "Unable to update TLS configuration: " + loaded.error());
  return {};
}

// Most options take effect when they are next looked at. These do not.
void OptionChanges::Apply(const Config& before, Now now) {
  const uint64_t in_use = replica_.engine().usage().bytes_in_use;
  if (const auto line = DecideWhetherCache(config_, in_use)) LogWarning(*line);
  if (config_.loglevel != before.loglevel) SetLogLevel(config_.loglevel);
  replica_.engine().Configure(StorageSettings(config_));
  replica_.incarnations().runs().SetAlwaysDurable(config_.appendfsync ==
                                                  storage::Durability::kAlways);
  ConfigurePages(config_, replica_);
  space_.TakeOptions();
  member_.TakeSecret();
  if (config_.dyn_r != before.dyn_r || config_.dyn_w != before.dyn_w) TakeQuorums();
  member_.TakeRegionOptions();
  if (member_.has_peers()) Reconfigure(member_.node(), config_, now.monotonic_us);
  agreement_.TellIfChanged();
}

void OptionChanges::ReadFilesAgain(Now now) {
  if (const Result taken = TakeChangedSecrets(now); !taken)
    LogWarning("the earlier secrets stay in use: " + taken.error());
  if (!tls_.is_loaded()) return;
  const auto loaded = tls_.Load(config_);
  loaded ? LogNotice("the certificates were read again")
         : LogWarning("the earlier certificates stay in use: " + loaded.error());
}

// A file that is as it was does not undo a CONFIG SET.
OptionChanges::Result OptionChanges::TakeChangedSecrets(Now now) {
  auto secrets = SecretsInFiles(config_);
  if (!secrets) return std::unexpected(secrets.error());
  std::vector<std::string_view> names_and_values;
  std::string names;
  for (const auto& [option, secret] : *secrets) {
    if (secret == in_files_[option]) continue;
    names_and_values.insert(names_and_values.end(), {option, secret});
    names += (names.empty() ? "" : ", ") + option;
  }
  if (names.empty()) return {};
  if (Result set = Set(names_and_values, now); !set) return set;
  LogNotice("the files have changed these secrets: " + names);
  in_files_ = *std::move(secrets);
  return {};
}

void OptionChanges::TakeQuorums() {
  member_.SetQuorums(static_cast<uint8_t>(config_.dyn_r), static_cast<uint8_t>(config_.dyn_w));
}

// CONFIG REWRITE must not write a file with which the node would not start.
void OptionChanges::TakeCopies() {
  config_.dyn_n = member_.default_levels().n;
  if (const int most = config_.most_quorum(); std::max(config_.dyn_r, config_.dyn_w) > most) {
    config_.dyn_r = std::min(config_.dyn_r, most);
    config_.dyn_w = std::min(config_.dyn_w, most);
    LogNotice(fmt::format("N is {}, so dyn-r is {} and dyn-w is {} now", config_.dyn_n,
                          config_.dyn_r, config_.dyn_w));
    TakeQuorums();
  }
  agreement_.TellIfChanged();
}

OptionChanges::Result OptionChanges::Rewrite() {
  if (config_.config_file.empty())
    return std::unexpected("ERR The server is running without a config file");
  const auto old_text = ReadFile(config_.config_file);
  std::string text = RewriteConfigText(InUtf8(old_text.value_or("")), ForLocalNode(config_, 0));
  Users users = access_.ForFiles();
  if (config_.aclfile.empty()) text = WithUserLines(text, users);
  const auto written = text.size() <= kMaxConfigBytes
                           ? ReplaceFile(config_.config_file, text)
                           : std::unexpected("a start reads no file of more than " +
                                             std::to_string(kMaxConfigBytes >> 20) +
                                             " MiB; keep the users in an aclfile");
  if (!written) {
    LogWarning("CONFIG REWRITE failed: " + config_.config_file + ": " + written.error());
    return std::unexpected("ERR Rewriting config file: " + written.error());
  }
  if (config_.aclfile.empty()) access_.NoteFiles(std::move(users));
  LogNotice("CONFIG REWRITE wrote " + config_.config_file);
  return {};
}

}  // namespace cartwheel::server
