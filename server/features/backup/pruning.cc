#include "server/features/backup/pruning.h"

#include <algorithm>
#include <functional>
#include <map>

#include "server/features/backup/backup_files.h"

namespace cartwheel::server {
namespace {

using FilesByTime = std::multimap<int64_t, std::string, std::greater<>>;

OrError<> AddFilesOf(FileStore& store, const std::string& folder, FilesByTime& files) {
  const auto names = store.List(folder);
  if (!names) return std::unexpected(names.error());
  for (const std::string& file : *names) {
    if (const auto name = BackupName::Parse(file)) files.emplace(name->time_ms, file);
  }
  return {};
}

// The newest go first, so that the rest can be restored at any point.
OrError<> DeleteBefore(FileStore& store, const BackupName& full, FilesByTime files) {
  if (files.upper_bound(full.time_ms) == files.end()) return {};
  if (auto verified = VerifyBackup(store, full); !verified)
    return std::unexpected(verified.error() + ", so older backups are kept");
  if (auto listed = AddFilesOf(store, "changes/", files); !listed) return listed;
  for (auto at = files.lower_bound(full.time_ms); at != files.end(); ++at) {
    if (at->second.starts_with(full.Text())) continue;
    if (auto deleted = store.Delete(at->second); !deleted) return deleted;
  }
  return {};
}

// A full backup counts as given up when two later ones have begun.
// Sooner than that, a former writer may still be at work on it.
OrError<> DeleteAbandonedParts(FileStore& store, const FilesByTime& files) {
  size_t later = 0;
  for (auto at = files.begin(); at != files.end(); ++later) {
    const auto end = files.upper_bound(at->first);
    const BackupName name = *BackupName::Parse(at->second);
    const auto has = [&](const std::string& file) {
      return std::any_of(at, end, [&](const auto& each) { return each.second == file; });
    };
    if (later < 2 || !has(name.OfBegun()) || has(name.Text())) at = end;
    for (; at != end; ++at) {
      if (at->second == name.OfBegun()) continue;
      if (auto deleted = store.Delete(at->second); !deleted) return deleted;
    }
  }
  return {};
}

}  // namespace

OrError<int64_t> PruneBackups(FileStore& store, int64_t keep_from_ms) {
  FilesByTime files;
  OrError<> done = AddFilesOf(store, "full/", files);
  const auto is_finished = [](const auto& each) { return !each.second.contains('.'); };
  const auto newest = std::ranges::find_if(files, is_finished);
  const auto oldest_kept = std::find_if(files.lower_bound(keep_from_ms), files.end(), is_finished);
  if (done) done = DeleteAbandonedParts(store, files);
  if (done && oldest_kept != files.end())
    done = DeleteBefore(store, *BackupName::Parse(oldest_kept->second), files);
  if (!done) return std::unexpected(done.error());
  return newest == files.end() ? 0 : newest->first;
}

}  // namespace cartwheel::server
