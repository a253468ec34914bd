#include "server/features/transfer/growing_file.h"

#include <cerrno>
#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <system_error>
#include <utility>

#include "server/text/file.h"

namespace cartwheel::server {

GrowingFile::GrowingFile(std::string path)
    : path_(std::move(path)), helper_(storage::NewThreadWorker("rdb-file")) {}

GrowingFile::~GrowingFile() {
  helper_->Wait();
  if (file_.valid() && outcome_ != "") unlink(part().c_str());
}

std::optional<std::string> GrowingFile::Write(std::string_view bytes, bool is_whole) {
  constexpr size_t kLeastAtOnce = 256UL << 10;
  waiting_ += bytes;
  if (!helper_->idle()) return std::nullopt;
  if (outcome_) return outcome_;
  if (is_whole || waiting_.size() >= kLeastAtOnce)
    helper_->Start(
        [this, is_whole, next = std::exchange(waiting_, {})] { WriteInHelper(next, is_whole); });
  return std::nullopt;
}

void GrowingFile::WriteInHelper(std::string_view bytes, bool is_whole) {
  const std::string name = part();
  if (!file_.valid()) {
    unlink(name.c_str());  // left by a crash
    file_ = storage::UniqueFd(open(name.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  }
  bool is_good = file_.valid() && WriteAll(file_.get(), bytes);
  if (is_good && !is_whole) return;
  is_good = is_good && fsync(file_.get()) == 0 && std::rename(name.c_str(), path_.c_str()) == 0;
  if (!is_good) {
    const std::string why = std::generic_category().message(errno);
    outcome_ = name + ": " + why;
    return;
  }
  const auto synced = storage::SyncDirectory(std::filesystem::path(path_).parent_path() / ".");
  outcome_ = synced ? "" : synced.error().message;
}

}  // namespace cartwheel::server
