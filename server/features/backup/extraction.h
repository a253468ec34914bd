// Makes an RDB file of what a backup has for one time. It blocks, and needs no cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "server/features/backup/restore_request.h"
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
  std::string rdb_file() const { return path_ + "/keys.rdb"; }

 private:
  std::string path_;
};

struct Extracted {
  int64_t time_ms = 0;
  int64_t full_ms = 0;
  size_t files = 0;
  uint64_t keys = 0;
  int databases = 0;  // that a server needs for the keys
  std::vector<std::string> users{};
  std::vector<std::string> remarks{};  // lines for the operator
};

// Hears how far the work is, in thousandths.
using OnProgress = std::function<void(uint64_t)>;

// Writes `directory.rdb_file()`. It has the functions if the request is of all keys.
OrError<Extracted> ExtractBackup(FileStore& store, const RestoreRequest& request,
                                 const EncodingLimits& limits, const WorkDirectory& directory,
                                 const OnProgress& on_progress);

}  // namespace cartwheel::server
