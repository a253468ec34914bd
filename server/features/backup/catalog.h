// Which moments a location has, and which files each of them needs, as the names of the files say.
//
// Each file of changes names its base, and `latest` names the newest moment. So a missing file is
// noticed, and no other moment is restored in its place.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "server/features/backup/backup_files.h"
#include "server/features/backup/restore_request.h"

namespace cartwheel::server {

class Catalog {
 public:
  // Fails if the store cannot be listed, or has no backup.
  static OrError<Catalog> Read(FileStore& store);

  // Returns a full backup and the changes behind it, up to the last moment at or before `when`.
  OrError<std::vector<BackupName>> ChainFor(RestoreTime when) const;
  // Returns all full backups and changes whose last part is there.
  std::vector<BackupName> Finished() const;
  size_t FilesOf(const BackupName& name) const;
  // Returns a line for each file that is missing, and for a damaged `latest`.
  std::vector<std::string> Faults() const;
  // Returns lines that say what can be restored.
  std::vector<std::string> Describe() const;

 private:
  struct Files {
    BackupName name{};
    size_t count = 0;
    bool is_finished = false;
    bool is_begun = false;
  };
  struct Entry {
    Files full{};
    Files changes{};
    bool is_named = false;  // by a later file, so its own have been there
    bool is_restorable = false;
    int64_t lacks_ms = 0;  // the moment whose missing file it needs, or 0

    const BackupName& name() const { return full.is_finished ? full.name : changes.name; }
  };

  void Add(const std::string& file);
  void Link();
  std::string MissingFileOf(int64_t time_ms) const;

  std::map<int64_t, Entry> moments_;
  std::string fault_of_latest_;
  int64_t before_flush_ms_ = 0;
};

}  // namespace cartwheel::server
