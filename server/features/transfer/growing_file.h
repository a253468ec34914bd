// A large file that a helper thread writes as PATH.part. It takes the place of PATH only when all
// of it is on the disk.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "storage/posix_file.h"
#include "storage/worker.h"

namespace cartwheel::server {

class GrowingFile {
 public:
  explicit GrowingFile(std::string path);
  ~GrowingFile();  // removes a file that is not whole
  GrowingFile(const GrowingFile&) = delete;
  GrowingFile& operator=(const GrowingFile&) = delete;

  // To be called again and again. Returns nullopt until it is over; then why it has failed, or "".
  std::optional<std::string> Write(std::string_view bytes, bool is_whole);
  size_t waiting_bytes() const { return waiting_.size(); }

 private:
  void WriteInHelper(std::string_view bytes, bool is_whole);
  std::string part() const { return path_ + ".part"; }

  const std::string path_;
  std::string waiting_;
  // The helper's, while it works.
  storage::UniqueFd file_;
  std::optional<std::string> outcome_;
  std::unique_ptr<storage::Worker> helper_;
};

}  // namespace cartwheel::server
