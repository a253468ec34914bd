// The *histories* of a location. A history is one unbroken run of moments, which begins with a full
// backup and has a folder of its own. A cluster begins one whenever none of its nodes knows the
// changes since its last moment, as after a restart of all. So a copy of a cluster never writes
// into the history of the original. A history *continues* its parents: it has those of their
// moments that come before its own first one, whenever their files were stored.
//
//   histories/ID         its parents, and whether it is a takeover
//   histories/ID.TIP     an empty file, whose name says how far the history is stored
//   latest               the same for the flat history of release 0.4, with its id
//
// A tip is written after the files that it names, so their loss is noticed.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/features/backup/file_store.h"

namespace cartwheel::server {

inline constexpr const char* kFolderOfHistories = "histories/";
inline constexpr const char* kTipOfFlatHistory = "latest";

struct HistoryTip {
  int64_t newest = 0;  // 0 while the first full backup is not stored
  int64_t newest_ms = 0;
  int64_t full = 0;  // the newest full backup
  int64_t full_ms = 0;
  int64_t before_flush = 0;  // the moments up to this one were taken before the last flush

  auto operator<=>(const HistoryTip&) const = default;
};

// For each history, the last of its moments that counts.
using Lineage = std::map<uint64_t, int64_t>;

struct History {
  uint64_t id = 0;
  int64_t first = 0;  // no moment of it has a smaller number
  bool is_takeover = false;
  std::set<uint64_t> parents{};
  bool is_flat = false;
  HistoryTip tip{};
  std::vector<std::string> tip_files{};  // the oldest first
  std::string fault{};                   // of these files

  int64_t last() const { return std::max(first, tip.newest); }
  std::string folder() const;
  std::string file() const;
  std::string FileOf(const HistoryTip& new_tip) const;
  OrError<> Write(FileStore& store) const;
};
std::string NameOfHistory(uint64_t id);
std::optional<uint64_t> ParseNameOfHistory(std::string_view name);

class Histories {
 public:
  // Reads the file of each history that `known` lacks.
  static OrError<Histories> Read(FileStore& store, const Histories& known = Histories());

  const std::map<uint64_t, History>& all() const { return all_; }
  // Returns nullptr if there is no such history.
  const History* Find(uint64_t id) const;
  // Returns the history with all of its moments, and those that it continues.
  Lineage LineageOf(uint64_t id) const;
  // Whether no takeover has come after the history.
  bool IsCurrent(uint64_t id) const;
  // Both return the histories that no other one of their kind continues, the newest first.
  std::vector<const History*> CurrentEnds() const;
  std::vector<const History*> OwnEnds(std::span<const uint64_t> own) const;

 private:
  OrError<> AddFlat(FileStore& store);
  void AddTip(uint64_t id, const std::string& file);

  std::map<uint64_t, History> all_;
};

}  // namespace cartwheel::server
