#include "server/shell/backup_tools.h"

#include <filesystem>
#include <iostream>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "server/config/backup_location.h"
#include "server/execute/executor.h"
#include "server/features/backup/catalog.h"
#include "server/features/backup/extraction.h"
#include "server/text/iso_time.h"
#include "server/text/progress.h"

namespace cartwheel::server {
namespace {

int EndToolWith(const std::string& error, int status) {
  std::cerr << "cartwheel-server: " << error << '\n';
  return status;
}

}  // namespace

int CheckBackup(const CommandLine& line, Now (*read_clocks)()) {
  if (line.backup_words.size() != 1)
    return EndToolWith("--check-backup takes one directory or bucket", 2);
  if (const auto location = ParseBackupLocation(line.backup_words[0]); !location)
    return EndToolWith(location.error(), 2);
  const auto store = NewFileStore(line.backup_words[0]);
  const auto catalog = Catalog::Read(*store);
  if (!catalog) return EndToolWith(catalog.error(), 2);
  std::vector<std::string> faults = catalog->Faults();
  const std::vector<BackupName> names = catalog->Finished();
  size_t files = 0;
  for (const BackupName& name : names) files += catalog->FilesOf(name);
  std::optional<Progress> progress(std::in_place, "checking", read_clocks().monotonic_us);
  for (size_t done = 0; const BackupName& name : names) {
    if (const auto verified = VerifyBackup(*store, name); !verified)
      faults.push_back(verified.error());
    progress->Update(done += catalog->FilesOf(name), files, read_clocks().monotonic_us);
  }
  progress.reset();
  for (const std::string& fault : faults) std::cout << "Damage: " << fault << '\n';
  if (!faults.empty()) {
    std::cout << "The times from such a file up to the next full backup cannot be restored.\n";
    return 1;
  }
  for (const std::string& each : catalog->Describe()) std::cout << each << '\n';
  std::cout << "All " << files << " files are sound.\n";
  return 0;
}

int ExportBackup(const CommandLine& line, Now (*read_clocks)()) {
  const std::vector<std::string_view> words(line.backup_words.begin(), line.backup_words.end());
  if (words.size() < 3)
    return EndToolWith("--export-backup takes a directory or bucket, an RDB file and a time", 2);
  if (const auto location = ParseBackupLocation(words[0]); !location)
    return EndToolWith(location.error(), 2);
  const auto request = ParseRestoreRequest(Args(words).subspan(2), read_clocks().unix_ms());
  if (!request) return EndToolWith(request.error(), 2);
  if (request->with_users) return EndToolWith("an RDB file cannot hold users", 2);
  const std::string path(words[1]);
  std::error_code error;
  if (std::filesystem::exists(path, error)) return EndToolWith(path + " exists already", 2);
  WorkDirectory directory;
  if (const auto created = directory.Create(path + ".part-"); !created)
    return EndToolWith(created.error(), 1);
  std::optional<Progress> progress(std::in_place, "reading the backup", read_clocks().monotonic_us);
  const auto extracted = ExtractBackup(
      *NewFileStore(words[0]), *request, EncodingsOf(line.config), directory,
      [&](uint64_t done) { progress->Update(done, 1000, read_clocks().monotonic_us); });
  progress.reset();
  if (!extracted) return EndToolWith(extracted.error(), 1);
  std::filesystem::rename(directory.rdb_file(), path, error);
  if (error) return EndToolWith(path + ": " + error.message(), 1);
  for (const std::string& remark : extracted->remarks) std::cout << remark << '\n';
  std::cout << fmt::format("{} has {} keys as they were at {}.\n", path, extracted->keys,
                           FormatIsoTime(extracted->time_ms));
  return 0;
}

}  // namespace cartwheel::server
