#include "server/features/transfer/file_import.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/text/config_text.h"
#include "server/text/file.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

using ImportedPaths = std::expected<std::vector<std::string>, std::string>;

// A line is "file NAME seq 1 type b". Type b is the base, i follows it, and h is out of date.
ImportedPaths ReadManifest(const std::filesystem::path& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(path, ignored))
    return std::unexpected(path.string() + ": there is no such file");
  const auto text = ReadFile(path);
  if (!text) return std::unexpected(path.string() + ": " + text.error());
  std::vector<std::string> paths;
  size_t number = 0;
  for (const std::string_view line : SplitLines(*text)) {
    ++number;
    const auto words = SplitWords(line);
    if (line.starts_with('#') || (words && words->empty())) continue;
    std::map<std::string, std::string> fields;
    for (size_t i = 0; words && i + 1 < words->size(); i += 2)
      fields[(*words)[i]] = (*words)[i + 1];
    const std::string& type = fields["type"];
    if (fields["file"].empty() || (type != "b" && type != "i" && type != "h"))
      return std::unexpected(
          fmt::format("{}:{}: this is no line of a manifest", path.string(), number));
    if (type != "h")
      paths.insert(type == "b" ? paths.begin() : paths.end(), path.parent_path() / fields["file"]);
  }
  return paths;
}

ImportedPaths PathsToImport(const std::string& path) {
  if (path.ends_with(".manifest")) return ReadManifest(path);
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return std::vector{path};
  std::vector<std::filesystem::path> manifests;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().extension() == ".manifest") manifests.push_back(at->path());
  }
  if (error) return std::unexpected(path + ": " + error.message());
  if (manifests.size() == 1) return ReadManifest(manifests[0]);
  return std::unexpected(fmt::format(
      "{}: the directory has {} manifests; name an RDB file, Redis's appendonlydir or one manifest",
      path, manifests.size()));
}

}  // namespace

std::expected<std::vector<ImportedFile>, std::string> OpenForImport(const std::string& path) {
  const auto paths = PathsToImport(path);
  if (!paths) return std::unexpected(paths.error());
  std::vector<ImportedFile> files;
  for (const std::string& each : *paths) {
    storage::UniqueFd fd(open(each.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct stat status{};
    if (!fd.valid() || fstat(fd.get(), &status) != 0)
      return std::unexpected(each + ": " + std::strerror(errno));
    if (!S_ISREG(status.st_mode)) return std::unexpected(each + ": this is no regular file");
    if (status.st_size > 0)
      files.push_back({each, std::move(fd), static_cast<uint64_t>(status.st_size)});
  }
  if (files.empty()) return std::unexpected(path + ": it is empty");
  return files;
}

bool FileImport::Work(Now now, ImportStatus& status) {
  using enum ImportStatus::State;
  std::expected<bool, std::string> more = false;
  if (loader_ != nullptr && options_.needs_empty && loader_->queue().found_keys()) {
    more = std::unexpected(
        "there are keys already. Start without --import; DYN.IMPORT FILE adds to them");
  } else if (const std::string why = Failure(); !why.empty()) {
    more = std::unexpected(why);
  } else if (next_ == files_.size()) {
    more = EndPass(now);
  } else if (now.monotonic_us >= read_at_us_) {
    more = Read(files_[next_], now.unix_ms());
    if (!more)
      more.error() = files_[next_].path + ": " + more.error() +
                     (pass_ == Pass::kChecks ? "; no key was changed" : "");
  }
  ShowProgress(now);
  status.state = pass_ == Pass::kChecks ? kChecking : pass_ == Pass::kOver ? kDone : kLoading;
  if (pass_ == Pass::kOver) {
    status.remark = WhatIsAmiss();
    if (!tally_.counts.left_out.empty() && !options_.accepts_left_out)
      more =
          std::unexpected(status.remark + ". The import has run to its end; add ACCEPT to get OK");
  }
  if (more) return *more;
  status.state = kFailed;
  status.error = more.error();
  return false;
}

// Returns what the import has left out or is not sure of, or "".
std::string FileImport::WhatIsAmiss() const {
  std::vector<std::string> all;
  if (!tally_.counts.left_out.empty())
    all.push_back(fmt::format("left out: {}", fmt::join(tally_.ListLeftOut(), ", ")));
  if (const size_t keys = CountUncertainKeys(); keys > 0)
    all.push_back(fmt::format(
        "an owner that does not answer may have uncertain writes of {} keys; import again when it "
        "is back",
        keys));
  return fmt::format("{}", fmt::join(all, "; "));
}

// Commands must not build on the keys that were here before either.
std::expected<bool, std::string> FileImport::EndPass(Now now) {
  constexpr int kMostRepetitions = 10;
  constexpr int64_t kRepeatAfterUs = 1'000'000;
  if (pass_ == Pass::kChecks) {
    loader_ = &AddLoader(has_commands_ ? Loader::Source::kHistory : Loader::Source::kSnapshot);
    pass_ = Pass::kAsksForKeys;
    return false;
  }
  if (!loader_->Finish() || WaitsForOwners(now)) return false;
  std::set<StoredKey> doubts = loader_->queue().TakeDoubts();
  if (doubts.empty() && pass_ == Pass::kLoads) {
    pass_ = Pass::kOver;
  } else if (doubts.empty()) {
    const bool deletes =
        pass_ == Pass::kAsksForKeys && has_commands_ && loader_->queue().found_keys();
    Begin(deletes ? Pass::kDeletes : Pass::kLoads);
  } else if (++repetitions_ > kMostRepetitions) {
    const auto& [database, key] = *doubts.begin();
    return std::unexpected(NameOfKey(database, key) + " cannot be written: nodes go on failing");
  } else {
    LogWarning(fmt::format("writes of {} keys have failed, so the import reads its files again",
                           doubts.size()));
    has_commands_ ? Begin(Pass::kDeletes) : Begin(Pass::kLoads, std::move(doubts));
    read_at_us_ = now.monotonic_us + repetitions_ * kRepeatAfterUs;
  }
  return true;
}

// A node that was only slow answers soon. The import ends without one that is dead.
bool FileImport::WaitsForOwners(Now now) {
  constexpr int64_t kLongestWaitUs = 5'000'000;
  if (CountUncertainKeys() == 0) {
    waits_until_us_.reset();
    return false;
  }
  if (!waits_until_us_) waits_until_us_ = now.monotonic_us + kLongestWaitUs;
  return now.monotonic_us < *waits_until_us_;
}

void FileImport::Begin(Pass pass, std::set<StoredKey> wanted) {
  pass_ = pass;
  next_ = 0;
  progress_.reset();
  if (wanted.empty()) tally_ = {};
  tally_.counts.keys = 0;
  loader_->BeginAgain(pass == Pass::kDeletes, std::move(wanted));
}

void FileImport::ShowProgress(Now now) {
  uint64_t done = reader_.position();
  uint64_t total = 0;
  for (size_t i = 0; i < files_.size(); ++i) {
    total += files_[i].bytes;
    if (i < next_) done += files_[i].bytes;
  }
  if (!progress_)
    progress_.emplace(pass_ == Pass::kChecks ? "checking the import" : "importing",
                      now.monotonic_us);
  progress_->Update(done, total, now.monotonic_us);
}

std::expected<bool, std::string> FileImport::Read(ImportedFile& file, int64_t now_ms) {
  constexpr uint64_t kBytesAtOnce = 256UL << 10;
  const auto stop = reader_.Read(loader_, now_ms);
  if (!stop) return std::unexpected(stop.error());
  if (*stop == SourceReader::Stop::kLoaderIsBusy) return false;
  const uint64_t at = reader_.position() + reader_.unread_bytes();
  if (at == file.bytes) return EndFile(file);
  std::string bytes(std::min(kBytesAtOnce, file.bytes - at), '\0');
  const ssize_t got = pread(file.fd.get(), bytes.data(), bytes.size(), static_cast<off_t>(at));
  if (got <= 0)
    return std::unexpected(got < 0 ? std::strerror(errno) : "the file has become shorter");
  reader_.Feed({bytes.data(), static_cast<size_t>(got)});
  return true;
}

// A crash of Redis can leave half a command at the very end, which Redis drops too.
std::expected<bool, std::string> FileImport::EndFile(ImportedFile& file) {
  if (reader_.whole_until() < file.bytes) {
    if (!reader_.is_in_commands() || &file != &files_.back())
      return std::unexpected(
          fmt::format("the file is cut off or damaged behind byte {}", reader_.position()));
    LogWarning(fmt::format(
        "{}: the last {} bytes are an unfinished command or transaction, and are left out",
        file.path, file.bytes - reader_.whole_until()));
    file.bytes = reader_.whole_until();
  }
  has_commands_ = has_commands_ || reader_.command_bytes() > 0;
  reader_ = SourceReader();
  ++next_;
  return true;
}

}  // namespace cartwheel::server
