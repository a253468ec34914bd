// An import from an RDB file, an append-only file, or a directory of such files with its manifest.
//
// The first pass over the files only checks them, so a file that is cut off or has a wrong checksum
// changes no key. The next one loads them. If a node fails meanwhile, a further pass writes the
// keys in doubt again. Commands build on each other, so with these all keys are deleted and loaded
// again.
#pragma once

#include <expected>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/features/transfer/import.h"
#include "server/features/transfer/source_reader.h"
#include "storage/posix_file.h"

namespace cartwheel::server {

struct ImportedFile {
  std::string path;
  storage::UniqueFd fd;
  uint64_t bytes = 0;
};
// Returns the files in the order of their reading. The error names the file.
std::expected<std::vector<ImportedFile>, std::string> OpenForImport(const std::string& path);

class FileImport final : public Import {
 public:
  struct Options {
    bool needs_empty = false;       // the import fails if this server has keys
    bool accepts_left_out = false;  // else it fails at its end, if it has left something out
  };

  FileImport(Dialer& dialer, std::vector<ImportedFile> files, int databases, Options options)
      : Import(dialer, databases), files_(std::move(files)), options_(options) {}

  bool Work(Now now, ImportStatus& status) override;

 private:
  enum class Pass : uint8_t { kChecks, kAsksForKeys, kDeletes, kLoads, kOver };

  std::expected<bool, std::string> EndPass(Now now);
  bool WaitsForOwners(Now now);
  void Begin(Pass pass, std::set<StoredKey> wanted = {});
  std::expected<bool, std::string> Read(ImportedFile& file, int64_t now_ms);
  std::expected<bool, std::string> EndFile(ImportedFile& file);
  std::string WhatIsAmiss() const;
  void ShowProgress(Now now);

  std::vector<ImportedFile> files_;
  Options options_;
  bool has_commands_ = false;
  Loader* loader_ = nullptr;  // after the first pass
  Pass pass_ = Pass::kChecks;
  int repetitions_ = 0;
  int64_t read_at_us_ = 0;
  std::optional<int64_t> waits_until_us_;
  size_t next_ = 0;  // the file that is read
  SourceReader reader_;
};

}  // namespace cartwheel::server
