// cartwheel-server: reads the configuration, opens the store, serves.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "cluster/members/membership_store.h"
#include "cluster/members/ring_hash_mark.h"
#include "cluster/record/identity.h"
#include "cluster/replica/replica.h"
#include "cluster/replica/run_mark.h"
#include "server/acl/user_files.h"
#include "server/config/cluster_config.h"
#include "server/config/config.h"
#include "server/config/local_nodes.h"
#include "server/core/server.h"
#include "server/features/build_features.h"
#include "server/features/options/cache_mark.h"
#include "server/features/transfer/importer.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/client_words.h"
#include "server/peers/ignored_options.h"
#include "server/peers/membership_driver.h"
#include "server/shell/background.h"
#include "server/shell/backup_tools.h"
#include "server/shell/check_data.h"
#include "server/shell/running_mark.h"
#include "server/shell/supervisor.h"
#include "server/shell/uv_loop.h"
#include "server/shell/uv_machine.h"
#include "server/stats/persistence_watch.h"
#include "server/text/config_text.h"
#include "server/text/cores.h"
#include "server/text/log.h"
#include "server/text/notify.h"
#include "server/text/process.h"
#include "server/text/progress.h"
#include "server/text/version.h"
#include "storage/birthmark.h"
#include "storage/durable_engine.h"
#include "storage/keyed_hash.h"
#include "storage/memory_engine.h"

namespace cartwheel::server {
namespace {

int64_t StopwatchMicros() {
  timespec time{};
  clock_gettime(CLOCK_BOOTTIME, &time);
  return time.tv_sec * 1'000'000 + time.tv_nsec / 1000;
}

Now ReadClocks() {
  timespec time{};
  clock_gettime(CLOCK_REALTIME, &time);
  return {.unix_us = time.tv_sec * 1'000'000 + time.tv_nsec / 1000,
          .monotonic_us = StopwatchMicros()};
}

int Fail(const std::string& message) {
  for (const std::string_view line : SplitLines(message)) {
    std::cerr << "cartwheel-server: " << line << '\n';
  }
  return 1;
}

// Comes before the store is opened, which would trust its pages and change its log.
storage::Result<void> CheckIfCopied(const std::string& directory) {
  if (!WasCopiedWhileRunning(directory)) return {};
  LogWarning(directory + ": " + std::string(kCopiedWhileRunning) +
             ". It may lack writes; all of it is checked now. A safe backup is redis-cli --rdb");
  const DataReport report = CheckData(directory);
  if (report.exit_code == 0) return {};
  return std::unexpected(storage::Error{
      storage::Error::Kind::kCorrupt,
      report.text + "The server does not start on this copy. To serve what is left of it, remove " +
          directory + "/" + std::string(kRunningMark)});
}

storage::Result<std::unique_ptr<storage::Engine>> OpenEngine(const Config& config) {
  if (config.memory_only()) return storage::NewMemoryEngine();
  if (auto checked = CheckIfCopied(config.dir); !checked) return std::unexpected(checked.error());
  storage::DurableOptions options;
  options.settings = StorageSettings(config);
  options.stopwatch_us = StopwatchMicros;
  options.return_freed_memory = ReturnFreedMemory;
  Progress progress("replaying the log", StopwatchMicros());
  options.on_replay = [&](uint64_t done, uint64_t total) {
    progress.Update(done, total, StopwatchMicros());
  };
  return storage::OpenDurableEngine(config.dir, options);
}

std::string WhereDataLives(const Config& config, const storage::Engine& engine) {
  if (config.memory_only()) return "data live in memory only (save \"\")";
  std::error_code ignored;
  return "data in " + std::filesystem::absolute(config.dir, ignored).lexically_normal().string() +
         " (" + std::string(engine.name()) + ")";
}

// Each takes two connections.
size_t MostMembers(const ClusterConfig& config) {
  constexpr size_t kUsualMost = 64;
  return config.forms ? kUsualMost : config.members.size();
}

// redis-cli's option for a server that does not listen where redis-cli looks without one.
std::string HostOption(const std::vector<std::string>& bind) {
  std::string first;
  for (std::string_view address : bind) {
    if (address.starts_with('-')) address.remove_prefix(1);
    if (address == "127.0.0.1" || address == "0.0.0.0" || address == "*") return "";
    if (address == "::*" || address == "::") address = "::1";
    if (first.empty()) first = address;
  }
  return "-h " + first + " ";
}

std::string HowToConnect(const Config& config) {
  std::string text = "ready: ";
  if (config.port != 0) {
    text += "redis-cli " + HostOption(config.bind) + "-p " + std::to_string(config.port);
  }
  if (config.port != 0 && config.tls_port != 0) text += " or ";
  if (config.tls_port != 0)
    text += "redis-cli --tls " + HostOption(config.bind) + "-p " + std::to_string(config.tls_port);
  if (config.port + config.tls_port != 0 && !config.unixsocket.empty()) text += " or ";
  if (!config.unixsocket.empty()) text += "redis-cli -s " + config.unixsocket;
  if (!config.requirepass.empty()) text += " (a password is set)";
  return text;
}

// Data that lie where this node's do, and are not its own or not taken.
std::vector<std::string> WhatIsNotRead(const Config& config, const std::string& to_import) {
  std::vector<std::string> lines;
  std::error_code ignored;
  const std::filesystem::path directory(config.dir);
  for (const std::string_view name : {"dump.rdb", "appendonlydir", "appendonly.aof"}) {
    if (!std::filesystem::exists(directory / name, ignored)) continue;
    if (std::filesystem::equivalent(directory / name, config.rdb_file, ignored) ||
        std::filesystem::equivalent(directory / name, to_import, ignored))
      continue;
    lines.push_back(
        (directory / name).string() +
        " is Redis's and is not read. DYN.IMPORT FILE or --import brings its keys here");
  }
  if (config.memory_only() && std::filesystem::exists(directory / "data.mdb", ignored)) {
    lines.push_back("the keys that earlier runs have stored in " + config.dir +
                    " are not read, as data live in memory only (save \"\")");
  }
  return lines;
}

void LogStart(const CommandLine& command_line, Server& server) {
  const Config& config = command_line.config;
  LogNotice("Cartwheel " + std::string(kVersion) + ", pid " + std::to_string(getpid()) + ", port " +
            std::to_string(config.port) + ", speaks Redis " + std::string(kRedisVersion));
  if (!command_line.ignored.empty()) {
    std::string line = "options without an effect here:";
    for (const std::string& name : command_line.ignored) line += ' ' + name;
    LogNotice(line);
  }
  uint64_t keys = 0;
  for (cluster::Database db = 0; db < cluster::kMaxDatabases; ++db) {
    keys += server.parts().replica.counts(db).keys;
  }
  LogNotice(WhereDataLives(config, server.parts().replica.engine()) + ", " + std::to_string(keys) +
            " keys");
  if (const int threads = server.parts().options.io_threads; threads > 1)
    LogNotice(std::to_string(threads) + " threads serve clients under load (io-threads)");
  for (const std::string& line : WhatIsNotRead(config, command_line.to_import)) LogWarning(line);
  for (const auto& line : DescribeReplay(server.parts().replica.engine().persistence())) {
    line.warning ? LogWarning(line.text) : LogNotice(line.text);
  }
  if (config.metrics_port != 0) {
    const cluster::NodeAddress at{
        config.metrics_bind.ends_with('*') ? "localhost" : config.metrics_bind,
        static_cast<uint16_t>(config.metrics_port)};
    LogNotice(std::string("console: ") + (config.metrics_tls ? "https://" : "http://") + Text(at));
  }
  LogNotice(HowToConnect(config));
}

// For ever with its data: what tells it from all other nodes.
storage::Result<cluster::Identity> OwnIdentity(storage::Engine& engine) {
  auto identity = cluster::LoadIdentity(engine, NewIdentityBytes());
  if (!identity) return identity;
  // Serving matters more: without it the tokens given out now are refused after a restart, no more.
  if (const auto stored = engine.Commit(); !stored) {
    LogWarning("the identity of this node could not be stored: " + stored.error().message);
  }
  return identity;
}

storage::Result<cluster::Identity> OpenIdentity(const Config& config, const ClusterConfig& cluster,
                                                storage::Engine& engine) {
  // Members honour each other's tokens, so those of a cluster without a secret are as good as its
  // name: proof against mistakes, not against malice.
  const bool is_shared = !config.cluster_secret.empty() || !cluster.alone();
  return is_shared ? ClusterKeysOf(config).identities.own : OwnIdentity(engine);
}

// Only a member knows under which names such keys are stored.
bool HasTagRules(storage::Engine& engine) {
  const auto stored = cluster::LoadMembership(engine);
  if (!stored || !*stored) return false;
  const auto topology = cluster::DecodeTopology((*stored)->chosen.bytes);
  return topology && !topology->tagging.empty();
}

// This node's identity and what it knows of its cluster, both from its data.
storage::Result<MembershipOptions> PrepareMembership(const ClusterConfig& config,
                                                     uint64_t boot_nonce, storage::Engine& engine,
                                                     ClusterOptions& options) {
  const auto own = OwnIdentity(engine);
  if (!own) return std::unexpected(own.error());
  auto stored = cluster::LoadMembership(engine);
  if (!stored) return std::unexpected(stored.error());
  options.self = cluster::NodeId{own->cluster_id};
  const auto topology =
      *stored ? cluster::DecodeTopology((*stored)->chosen.bytes)
              : std::expected<cluster::Topology, std::string>(std::unexpected(std::string()));
  const bool is_member = topology && FindMember(*topology, options.self) != nullptr;
  TakeTopology(is_member ? &*topology : nullptr, options);
  if (is_member) {
    for (const auto& line : IgnoredOptions(config, *topology, options.self)) LogWarning(line);
  }
  return MembershipOptions{.membership = MembershipOptionsOf(config, options.self, boot_nonce),
                           .stored = *std::move(stored)};
}

// What is kept in memory only begins anew each time.
cluster::RunStart BeginRun(const Config& config, uint64_t nonce, storage::Engine& engine) {
  if (config.memory_only()) return {.nonce = nonce};
  const auto last = cluster::LoadRunMark(engine);
  const std::string before = last ? last->birthmark : std::string();
  const bool is_original = storage::HasBirthmark(config.dir, before);
  const std::string birthmark = storage::NewBirthmark(config.dir, before);
  MarkRunning(config.dir, birthmark);
  return {.boot_id = BootId(),
          .nonce = nonce,
          .birthmark = birthmark,
          .is_original = is_original,
          .has_torn_log = engine.persistence().torn_bytes > 0};
}

// A local node beside others leaves the pid file and the service manager to its Supervisor.
int RunNode(CommandLine command_line, const Supervisor::OnReady& on_ready) {
  Config& config = command_line.config;
  config.machine_memory = MachineMemory() / config.cluster_local_nodes;
  const bool is_service = config.cluster_local_nodes == 1;
  const bool has_manager = is_service && HasManager(config.supervised);
  const auto cluster_config = ClusterConfigOf(config);
  if (!cluster_config) return Fail(cluster_config.error());
  if (const auto why = WhyBusIsUnprotected(config, *cluster_config)) return Fail(*why);
  if (const auto line = WhyOpenToStrangers(config, *cluster_config)) LogWarning(*line);
  if (const std::string why = WhyNotRename(config.renamed_commands); !why.empty()) return Fail(why);
  auto users = ReadUsers(config);
  if (!users) return Fail(users.error());
  TlsContext tls;
  if (const auto loaded = tls.Load(config); !loaded) return Fail(loaded.error());
  const int io_threads = IoThreadsOf(config.io_threads, config.cluster_local_nodes);
  const int clients_that_fit =
      RaiseFileLimit(config.maxclients, MostMembers(*cluster_config), io_threads);
  if (clients_that_fit < config.maxclients) {
    LogWarning("the limit of open files leaves room for " + std::to_string(clients_that_fit) +
               " clients, not for 'maxclients' " + std::to_string(config.maxclients));
    config.maxclients = clients_that_fit;
  }
  auto engine = OpenEngine(config);
  if (!engine) return Fail(engine.error().message);
  if (auto claimed = cluster::ClaimRingHash(**engine, config.ring_hash); !claimed)
    return Fail(claimed.error().message);
  cluster::UseRingHash(config.ring_hash);
  if (const auto line = DecideWhetherCache(config, (*engine)->usage().bytes_in_use)) {
    LogWarning(*line);
    (*engine)->Configure(StorageSettings(config));
  }
  const auto identity = OpenIdentity(config, *cluster_config, **engine);
  if (!identity) return Fail(identity.error().message);
  const uint64_t boot_nonce = NewSeed();
  std::optional<ClusterOptions> cluster_options;
  if (!cluster_config->alone()) {
    cluster_options = OptionsOf(*cluster_config, boot_nonce);
    cluster_options->incarnation = static_cast<uint64_t>(ReadClocks().unix_ms());
  }
  std::optional<MembershipOptions> members;
  if (cluster_config->forms) {
    auto prepared = PrepareMembership(*cluster_config, boot_nonce, **engine, *cluster_options);
    if (!prepared) return Fail(prepared.error().message);
    members = *std::move(prepared);
    members->membership.is_cache = config.memory_only();
  } else if (HasTagRules(**engine)) {
    return Fail(
        "these data are of a cluster with tag rules, and need cluster-join or cluster-enabled; "
        "CLUSTER TAG DEL removes a rule");
  }
  auto store = cluster::Replica::Open(
      **engine,
      {.actor_seed = NewSeed(),
       .may_have_lost_writes = (*engine)->persistence().damaged_bytes > 0,
       .start = BeginRun(config, boot_nonce, **engine),
       .always_durable = config.appendfsync == storage::Durability::kAlways,
       .ownership = cluster_options ? OwnershipOf(*cluster_options) : cluster::Ownership{}});
  if (!store) return Fail(store.error().message);
  for (const std::string& line : store->damage()) LogWarning("damaged: " + line);
  Server server({.config = config,
                 .run_id = NewRunId(),
                 .executable = ExecutablePath(),
                 .pid = getpid(),
                 .has_manager = has_manager,
                 .io_threads = io_threads,
                 .seed = NewSeed(),
                 .cluster = std::move(cluster_options),
                 .members = std::move(members),
                 .stopwatch_us = StopwatchMicros,
                 .identity = *identity,
                 .users = *std::move(users)},
                std::move(*store), BuildFeatures, ReadClocks());
  server.parts().tls = std::move(tls);
  if (!command_line.to_import.empty()) {
    const std::string error = server.parts().transfers.importer.BeginFile(
        command_line.to_import, /*accepts_left_out=*/true, nullptr);
    if (!error.empty()) return Fail("--import: " + error);
  }
  UvLoop loop(server);
  if (auto listening = loop.Listen(); !listening) return Fail(listening.error());
  if (!cluster_config->alone()) {
    if (auto joined = loop.JoinCluster(*cluster_config, boot_nonce, NewSeed()); !joined) {
      return Fail(joined.error());
    }
  }
  std::optional<PidFile> pid_file(std::in_place, is_service ? config.pidfile : "");
  LogStart(command_line, server);
  on_ready();
  const bool all_over = loop.Run();
  if (has_manager) NotifyManager("STOPPING=1");
  if (auto ended = server.parts().replica.MarkEnd(); !ended) {
    LogWarning("the end could not be noted in the store: " + ended.error().message);
  }
  if (!config.memory_only()) MarkStopped(config.dir);
  LogNotice("bye");
  const int status = server.parts().lifecycle.is_loading() ? 1 : 0;  // --import is not complete
  // The log has all that a flush would still bring to the data file, and nobody needs a name now.
  if (!all_over || server.parts().replica.engine().persistence().flush_running) {
    pid_file.reset();
    std::fflush(nullptr);
    std::_Exit(status);
  }
  return status;
}

// A node that starts again reads the file again, as CONFIG REWRITE may have changed it.
int RunLocalNode(CommandLine line, std::span<const std::string> args, int index, bool is_restart,
                 const Supervisor::OnReady& on_ready) {
  if (is_restart && !line.config.config_file.empty() && std::ranges::count(args, "-") == 0) {
    auto again = ParseCommandLine(args);
    if (!again) return Fail(again.error());
    again->config.cluster_local_nodes = line.config.cluster_local_nodes;
    line = *std::move(again);
    SetLogLevel(line.config.loglevel);
  }
  if (index > 0 || is_restart) line.to_import.clear();
  line.config = ForLocalNode(line.config, index);
  SetNumberInLog(index + 1);
  return RunNode(std::move(line), on_ready);
}

int Serve(const CommandLine& line, std::span<const std::string> args) {
  IgnoreHarmlessSignals();
  EndWhenAsked();
  const Config& config = line.config;
  const bool has_manager = HasManager(config.supervised);
  std::optional<Background> background;
  // systemd would take the end of the process that it started for the end of the service.
  if (config.daemonize && !has_manager) background.emplace();
  if (auto opened = OpenLog(config.logfile, config.loglevel); !opened) return Fail(opened.error());
  const auto tell_ready = [&] {
    if (background) background->Ready();
    if (has_manager) NotifyManager("READY=1");
  };
  if (config.cluster_local_nodes == 1) return RunNode(line, tell_ready);

  if (!config.memory_only()) mkdir(config.dir.c_str(), 0700);  // the nodes report a failure
  const auto run_node = [&](int index, bool is_restart, const Supervisor::OnReady& on_ready) {
    return RunLocalNode(line, args, index, is_restart, [&] {
      if (background) LeaveTerminal();
      on_ready();
    });
  };
  std::optional<PidFile> pid_file;
  return Supervisor(config.cluster_local_nodes, run_node).Run([&] {
    pid_file.emplace(config.pidfile);
    tell_ready();
  });
}

int CheckFiles(const Config& config) {
  if (const std::string why = WhyNotRename(config.renamed_commands); !why.empty()) return Fail(why);
  if (const auto users = ReadUsers(config); !users) return Fail(users.error());
  if (const auto loaded = TlsContext().Load(config); !loaded) return Fail(loaded.error());
  std::cout << "the configuration is good\n";
  return 0;
}

int Main(std::span<const std::string> args) {
  storage::UseHashKey(NewHashKey());
  auto command_line = ParseCommandLine(args);
  if (!command_line) return Fail(command_line.error());
  switch (command_line->action) {
    case CommandLine::Action::kHelp: std::cout << HelpText(); return 0;
    case CommandLine::Action::kVersion:
      std::cout << "Cartwheel " << kVersion << " (Redis " << kRedisVersion << ")\n";
      return 0;
    case CommandLine::Action::kCheckConfig: return CheckFiles(command_line->config);
    case CommandLine::Action::kCheckData: {
      const DataReport report = CheckData(command_line->data_to_check);
      (report.exit_code == 2 ? std::cerr : std::cout) << report.text;
      return report.exit_code;
    }
    case CommandLine::Action::kCheckBackup: return CheckBackup(*command_line, ReadClocks);
    case CommandLine::Action::kExportBackup: return ExportBackup(*command_line, ReadClocks);
    case CommandLine::Action::kServe: break;
  }
  return Serve(*command_line, args);
}

}  // namespace
}  // namespace cartwheel::server

int main(int argc, char** argv) {
  const std::vector<std::string> args(argv + 1, argv + argc);
  return cartwheel::server::Main(args);
}
