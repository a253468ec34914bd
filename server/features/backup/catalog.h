// Which moments a history and those before it have, and which files each of them needs, as the
// names of the files say.
//
// Each file of changes names its base, and a history's tip names its newest moment. So a missing
// file is noticed, and no other moment is restored in its place.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "server/features/backup/backup_files.h"
#include "server/features/backup/histories.h"
#include "server/features/backup/restore_request.h"

namespace cartwheel::server {

// The history to follow is the one that is named; else the one that the cluster writes; else the
// newest of its own; else the only one that has not been continued.
struct HistoryChoice {
  uint64_t named = 0;
  StoredHistory written{};  // the location must have it that far
  std::vector<uint64_t> own{};
};

class Catalog {
 public:
  // Fails if the store cannot be listed, has no backup, or has those of several clusters.
  static OrError<Catalog> Read(FileStore& store, const HistoryChoice& choice = {});

  uint64_t history() const { return history_; }
  // Returns a full backup and the changes behind it, up to the moment that `when` means.
  OrError<std::vector<BackupName>> ChainFor(RestoreTime when) const;
  // Returns all full backups and changes whose last part is there.
  std::vector<BackupName> Finished() const;
  size_t FilesOf(const BackupName& name) const;
  // Returns a line for each file that is missing, and for each damaged one of a history.
  std::vector<std::string> Faults() const;
  // Returns lines that say what can be restored.
  std::vector<std::string> Describe() const;

 private:
  struct Entry {
    std::string folder{};
    int64_t time_ms = 0;  // an estimate, if its files are missing
    std::optional<BackupName> full{};
    std::optional<BackupName> changes{};
    std::string wanted_full{};  // the name, or its beginning, of a full backup that has been there
    bool is_named = false;      // by a later file, so its own have been there
    bool is_begun = false;      // it is that of a full backup that was never finished
    bool is_ambiguous = false;  // two writers have drawn its number
    bool is_restorable = false;
    int64_t lacks = 0;  // the moment whose missing file it needs, or 0

    const BackupName& name() const { return full ? *full : *changes; }
  };

  OrError<> AddHistory(FileStore& store, const History& history, int64_t last);
  void Add(const BackupFile& file);
  Entry& EntryOf(const std::string& folder, int64_t number, int64_t time_ms);
  void Link();
  std::string MissingFileOf(int64_t number) const;
  OrError<int64_t> NumberFor(RestoreTime when) const;

  uint64_t history_ = 0;
  std::map<int64_t, Entry> moments_;
  std::map<std::tuple<std::string, bool, int64_t>, size_t> files_;  // by what names their parts
  std::vector<std::string> faults_of_histories_;
  std::string fault_of_tip_;
  std::vector<std::string> of_others_;  // a line for each history of another cluster
  int64_t before_flush_ = 0;
};

}  // namespace cartwheel::server
