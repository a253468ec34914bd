// Reads what a backup has for one time. The calls block, and need no cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "server/features/backup/catalog.h"
#include "server/features/backup/restore_request.h"
#include "server/features/moment/piece.h"
#include "server/ops/encoding_limits.h"

namespace cartwheel::server {

// A directory for files in the making. It is deleted with this object.
class WorkDirectory {
 public:
  WorkDirectory() = default;
  ~WorkDirectory();
  WorkDirectory(const WorkDirectory&) = delete;
  WorkDirectory& operator=(const WorkDirectory&) = delete;

  // Its path is `prefix` and some random letters.
  OrError<> Create(const std::string& prefix);
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

struct ChosenMoment {
  uint64_t history = 0;
  std::vector<BackupName> chain{};  // a full backup, and the changes up to the moment
  size_t files = 0;
  std::vector<std::string> remarks{};  // lines for the operator

  int64_t time_ms() const { return chain.back().time_ms; }
};
OrError<ChosenMoment> ChooseMoment(FileStore& store, const HistoryChoice& choice, RestoreTime when);

struct Extraction {
  FileStore& store;
  const ChosenMoment& moment;
  const RestoreRequest& request;
  const WorkDirectory& directory;
  std::function<void(uint64_t)> on_progress;  // hears how far the work is, in thousandths
};

// Reads all files. Then it passes the side states to `begin`, and each piece of the request's keys
// to `take`, as Reading::kKeys has them.
OrError<> ExtractPieces(const Extraction& from, const std::function<void(SideStateLines)>& begin,
                        const std::function<OrError<>(const Piece&)>& take);
// Writes a new RDB file, and returns the number of its keys. It has the functions if the request is
// of all keys.
OrError<uint64_t> ExtractRdbFile(const Extraction& from, const EncodingLimits& limits,
                                 const std::string& path);

// Returns an error with the path, and with what errno says.
std::unexpected<std::string> FailureAt(const std::string& path);

}  // namespace cartwheel::server
