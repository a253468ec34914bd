#include "server/features/backup/directory_store.h"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <sys/stat.h>
#include <system_error>
#include <utility>

#include "server/text/file.h"
#include "storage/posix_file.h"

namespace cartwheel::server {
namespace {

class DirectoryStore final : public FileStore {
 public:
  explicit DirectoryStore(std::string path) : path_(std::move(path)) {}

  OrError<> Put(const std::string& name, std::string_view bytes) override {
    // Accounts of one group may share the directory, as far as their umask allows it.
    for (size_t end = 0; end == 0 || name[end - 1] == '/';
         end = std::min(name.find('/', end), name.size() - 1) + 1) {
      const std::string folder = name.substr(0, end);
      if (mkdir((path_ + folder).c_str(), 0770) == 0) {
        if (auto synced = storage::SyncDirectory(path_ + folder + ".."); !synced)
          return Fail(folder, synced.error().message);
      } else if (errno != EEXIST) {
        return Fail(folder, std::generic_category().message(errno));
      }
    }
    const auto written = ReplaceFile(path_ + name, bytes);
    return written ? OrError<>() : Fail(name, written.error());
  }

  OrError<std::optional<std::string>> Get(const std::string& name) override {
    if (is_stopped()) return Fail(name, "stopped");
    auto bytes = ReadFile(path_ + name);
    if (bytes) return *std::move(bytes);
    std::error_code error;
    if (!std::filesystem::exists(path_ + name, error) && !error) return std::nullopt;
    return Fail(name, bytes.error());
  }

  OrError<> Delete(const std::string& name) override {
    std::error_code error;
    std::filesystem::remove(path_ + name, error);
    return error ? Fail(name, error.message()) : OrError<>();
  }

  OrError<std::vector<std::string>> List(const std::string& folder) override {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator at(path_ + folder, error), end; !error && at != end;
         at.increment(error))
      names.push_back(folder + at->path().filename().string());
    if (error && error != std::errc::no_such_file_or_directory)
      return Fail(folder, error.message());
    return names;
  }

 private:
  std::unexpected<std::string> Fail(const std::string& name, const std::string& why) const {
    return std::unexpected(path_ + name + ": " + why);
  }

  std::string path_;
};

}  // namespace

std::unique_ptr<FileStore> NewDirectoryStore(std::string path) {
  return std::make_unique<DirectoryStore>(std::move(path));
}

}  // namespace cartwheel::server
