// The directory or bucket of the backups. A file appears whole or not at all. The calls block, and
// one thread at a time uses a store. An error names the file.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/text/or_error.h"

namespace cartwheel::server {

class FileStore {
 public:
  virtual ~FileStore() = default;

  virtual OrError<> Put(const std::string& name, std::string_view bytes) = 0;
  // Returns nullopt if there is no such file.
  virtual OrError<std::optional<std::string>> Get(const std::string& name) = 0;
  // It is no error if the file is missing. A name that ends with a slash is that of an empty
  // folder.
  virtual OrError<> Delete(const std::string& name) = 0;
  // Returns the names that begin with `folder`, such as "full/", in any order.
  virtual OrError<std::vector<std::string>> List(const std::string& folder) = 0;

  // Any thread may call it. The call that is under way, and all later ones, fail soon.
  void Stop() { is_stopped_ = true; }
  bool is_stopped() const { return is_stopped_; }

 private:
  std::atomic<bool> is_stopped_ = false;
};

// `location` is one that ParseBackupLocation accepts. Nothing is looked at yet.
std::unique_ptr<FileStore> NewFileStore(std::string_view location);

}  // namespace cartwheel::server
