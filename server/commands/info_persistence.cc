#include "server/commands/info_persistence.h"

#include <algorithm>
#include <string_view>

#include "cluster/replica/replica.h"
#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/core/upkeep.h"
#include "server/features/backup/backup_question.h"
#include "server/features/backup/backups.h"
#include "server/features/transfer/exporter.h"
#include "server/features/transfer/importer.h"
#include "server/features/transfer/saves.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/lifecycle.h"
#include "server/table/parts.h"
#include "storage/engine.h"

namespace cartwheel::server {
namespace {

struct Context {
  const Parts& parts;
  InfoText& text;
  storage::Persistence state;
  int64_t flush_runs_for_s;  // -1: none runs

  bool on_disk() const { return !parts.config.memory_only(); }
  int64_t last_flush_s() const { return state.flushes == 0 ? -1 : state.last_flush_us / 1'000'000; }
  std::string_view flush_status() const { return state.last_flush_error.empty() ? "ok" : "err"; }
  std::string_view write_status() const {
    return parts.upkeep.commit_error().empty() && state.sync_errors == 0 ? "ok" : "err";
  }
};

void AddSnapshotFields(Context& info) {
  InfoText& text = info.text;
  const storage::Persistence& state = info.state;
  const Exporter& exporter = info.parts.transfers.exporter;
  const bool is_saving =
      info.parts.config.rdb_file.empty() ? state.flush_running : exporter.is_saving();
  text.Add("loading", info.parts.lifecycle.is_loading() ? 1 : 0);
  text.AddZeros({"async_loading", "current_cow_peak", "current_cow_size", "current_cow_size_age"});
  text.Add("current_fork_perc", "0.00");
  text.AddZeros({"current_save_keys_processed", "current_save_keys_total"});
  text.Add("rdb_changes_since_last_save", info.parts.saves.ChangesSinceSave());
  text.Add("rdb_bgsave_in_progress", is_saving ? 1 : 0);
  text.Add("rdb_last_save_time", info.parts.saves.last_save_unix_ms() / 1000);
  text.Add("rdb_last_bgsave_status", exporter.save_error().empty() ? info.flush_status() : "err");
  text.Add("rdb_last_bgsave_time_sec", info.last_flush_s());
  text.Add("rdb_current_bgsave_time_sec", info.flush_runs_for_s);
  text.Add("rdb_saves", state.flushes);
  text.AddZeros({"rdb_last_cow_size", "rdb_last_load_keys_expired", "rdb_last_load_keys_loaded"});
}

void AddLogFields(Context& info) {
  InfoText& text = info.text;
  const storage::Persistence& state = info.state;
  const bool appends = info.on_disk() && info.parts.config.appendonly;
  text.Add("aof_enabled", appends ? 1 : 0);
  text.Add("aof_rewrite_in_progress", state.flush_running ? 1 : 0);
  text.Add("aof_rewrite_scheduled", 0);
  text.Add("aof_last_rewrite_time_sec", info.last_flush_s());
  text.Add("aof_current_rewrite_time_sec", info.flush_runs_for_s);
  text.Add("aof_last_bgrewrite_status", info.flush_status());
  text.Add("aof_rewrites", state.flushes);
  text.Add("aof_rewrites_consecutive_failures", state.failed_flushes);
  text.Add("aof_last_write_status", info.write_status());
  text.Add("aof_last_cow_size", 0);
  text.AddZeros({"module_fork_in_progress", "module_fork_last_cow_size"});
  if (!appends) return;
  text.Add("aof_current_size", state.log_bytes);
  text.Add("aof_base_size", info.parts.upkeep.persistence_watch().log_bytes_after_flush());
  text.AddZeros({"aof_pending_rewrite", "aof_buffer_length"});
  text.Add("aof_pending_bio_fsync", state.sync_running ? 1 : 0);
  text.Add("aof_delayed_fsync", state.delayed_writes);
}

void AddOwnFields(Context& info) {
  if (!info.on_disk()) return;
  InfoText& text = info.text;
  const storage::Persistence& state = info.state;
  text.Add("log_bytes", state.log_bytes);
  text.Add("log_unsynced_bytes", state.unsynced_bytes);
  text.Add("log_syncs", state.syncs);
  text.Add("log_sync_errors", state.sync_errors);
  text.Add("dirty_bytes", state.dirty_bytes);
  text.Add("dirty_keys", state.dirty_keys);
  text.Add("writes_waiting", info.parts.replica.engine().WritesMustWait() ? 1 : 0);
  text.Add("writes_delayed", state.delayed_writes);
  text.Add("clients_held_back",
           std::ranges::count_if(info.parts.clients.all(), [](const auto& each) {
             return each.second->template Is<Postponed>();
           }));
  text.Add("last_flush_entries", state.last_flush_entries);
  text.Add("last_flush_ms", state.last_flush_us / 1000);
  text.Add("last_flush_error", state.last_flush_error);
  text.Add("replay_ms", state.replay_us / 1000);
  text.Add("replay_batches", state.replayed_batches);
  text.Add("replay_bytes", state.replayed_bytes);
  text.Add("log_torn_bytes", state.torn_bytes);
  text.Add("log_damaged_bytes", state.damaged_bytes);
}

}  // namespace

void AddPersistenceInfo(const Parts& parts, Now now, InfoText& text) {
  Context info{.parts = parts,
               .text = text,
               .state = parts.replica.engine().persistence(),
               .flush_runs_for_s = parts.upkeep.persistence_watch().flush_runs_for_s(now)};
  text.Section("Persistence");
  AddSnapshotFields(info);
  AddLogFields(info);
  AddOwnFields(info);
}

void AddImportInfo(const Parts& parts, InfoText& text) {
  const ImportStatus& status = parts.transfers.importer.status();
  if (status.state == ImportStatus::State::kNone) return;
  text.Section("Import");
  text.Add("import_state", NameOf(status.state));
  text.Add("import_source", status.source);
  if (!status.method.empty()) {
    text.Add("import_method", status.method);
    text.Add("import_primaries", status.primaries);
  }
  if (const Progress* const progress = parts.transfers.importer.progress()) {
    text.Add("import_percent", 100 * progress->share(), 1);
    text.Add("import_seconds_left", progress->SecondsLeft().value_or(-1));
  }
  text.Add("import_keys", status.counts.keys);
  text.Add("import_commands", status.counts.commands);
  text.Add("import_lag_bytes", status.lag_bytes);
  text.Add("import_keys_in_doubt", status.keys_in_doubt);
  for (const auto& [what, count] : status.counts.left_out)
    text.Add("import_left_out_" + what, count);
  text.Add("import_error", status.error);
}

void AddBackupInfo(const Parts& parts, Now now, InfoText& text) {
  const Progress* const restore = parts.backups.tasks.restore_progress();
  if (parts.config.backup.empty() && restore == nullptr) return;
  text.Section("Backup");
  if (restore != nullptr) {
    text.Add("restore_step", restore->what());
    text.Add("restore_percent", 100 * restore->share(), 1);
    text.Add("restore_seconds_left", restore->SecondsLeft().value_or(-1));
  }
  if (parts.config.backup.empty()) return;
  const BackupStatus& status = parts.backups.office.status();
  const std::string error = parts.backups.office.Error();
  const auto writer = WriterOfBackups(parts.member);
  text.Add("backup_age_seconds", parts.backups.office.AgeSeconds(now));
  text.Add("backup_last_time", status.covered_ms / 1000);
  text.Add("backup_last_full_time", status.full_ms / 1000);
  text.Add("backup_writer", writer ? parts.member.AddressOf(*writer) : "");
  text.Add("backup_waiting_bytes", status.waiting_bytes);
  text.Add("backup_failing", error.empty() ? 0 : 1);
  text.Add("backup_error", error);
  if (const Progress* const progress = parts.backups.office.progress())
    text.Add("backup_percent", 100 * progress->share(), 1);
}

}  // namespace cartwheel::server
