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
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

int EndToolWith(const std::string& error, int status) {
  std::cerr << "cartwheel-server: " << error << '\n';
  return status;
}

// A tool runs in the operator's shell, so it also takes a directory by a relative path.
OrError<std::unique_ptr<FileStore>> OpenLocation(std::string location) {
  std::error_code error;
  if (std::filesystem::is_directory(location, error))
    location = std::filesystem::absolute(location, error);
  if (location.empty()) return std::unexpected("the location is empty");
  return ParseBackupLocation(location).transform(
      [&](const BackupLocation&) { return NewFileStore(location); });
}

}  // namespace

int CheckBackup(const CommandLine& line, Now (*read_clocks)()) {
  const std::vector<std::string>& words = line.backup_words;
  const auto history = words.size() == 3 && EqualsIgnoreCase(words[1], "history")
                           ? ParseNameOfHistory(words[2])
                           : std::nullopt;
  if (words.size() != 1 && !history)
    return EndToolWith("--check-backup takes one directory or bucket, and HISTORY id or nothing",
                       2);
  const auto opened = OpenLocation(words[0]);
  if (!opened) return EndToolWith(opened.error(), 2);
  const std::unique_ptr<FileStore>& store = *opened;
  const auto catalog = Catalog::Read(*store, {.named = history.value_or(0)});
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
  const auto store = OpenLocation(line.backup_words[0]);
  if (!store) return EndToolWith(store.error(), 2);
  const auto request = ParseRestoreRequest(Args(words).subspan(2), read_clocks().unix_ms());
  if (!request) return EndToolWith(request.error(), 2);
  if (!request->named.empty() || request->into || request->keeps_present ||
      !request->location.empty() || request->deletes_first)
    return EndToolWith("--export-backup takes only DB, MATCH and HISTORY behind the time", 2);
  const std::string path(words[1]);
  std::error_code error;
  if (std::filesystem::exists(path, error)) return EndToolWith(path + " exists already", 2);
  WorkDirectory directory;
  if (const auto created = directory.Create(path + ".part-"); !created)
    return EndToolWith(created.error(), 1);
  const auto moment = ChooseMoment(**store, {.named = request->history}, request->when);
  if (!moment) return EndToolWith(moment.error(), 1);
  std::optional<Progress> progress(std::in_place, "reading the backup", read_clocks().monotonic_us);
  const auto on_progress = [&](uint64_t done) {
    progress->Update(done, 1000, read_clocks().monotonic_us);
  };
  const std::string file = directory.path() + "/keys.rdb";
  const auto keys = ExtractRdbFile({**store, *moment, *request, directory, on_progress},
                                   EncodingsOf(line.config), file);
  progress.reset();
  if (!keys) return EndToolWith(keys.error(), 1);
  std::filesystem::rename(file, path, error);
  if (error) return EndToolWith(path + ": " + error.message(), 1);
  for (const std::string& remark : moment->remarks) std::cout << remark << '\n';
  std::cout << fmt::format("{} has {} keys as they were at {}.\n", path, *keys,
                           FormatIsoTime(moment->time_ms()));
  return 0;
}

}  // namespace cartwheel::server
