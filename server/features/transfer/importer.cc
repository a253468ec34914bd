#include "server/features/transfer/importer.h"

#include <utility>

#include <fmt/format.h>

#include "server/features/transfer/file_import.h"
#include "server/features/transfer/redis_import.h"
#include "server/features/transfer/side_states.h"
#include "server/peers/node_driver.h"
#include "server/text/log.h"

namespace cartwheel::server {

using ImportState = ImportStatus::State;

std::string Importer::WhyNotBegin() const {
  return import_ == nullptr
             ? ""
             : "the import from " + status_.source + " still runs; DYN.IMPORT STOP ends it";
}

void Importer::Begin(std::unique_ptr<Import> import, std::string source, ImportState state) {
  LogNotice("importing from " + source);
  import_ = std::move(import);
  status_ = {.state = state, .source = std::move(source), .counts = {}, .error = {}};
  Wake();
}

std::string Importer::BeginFrom(const SourceOptions& source, Session& caller) {
  if (import_ != nullptr) return WhyNotBegin();
  auto import = std::make_unique<RedisImport>(dialer_, access_, source, config_.databases);
  from_redis_ = import.get();
  Begin(std::move(import), source.address.name(), ImportState::kConnecting);
  caller_ = Caller(clients_, caller);
  return "";
}

std::string Importer::BeginFile(const std::string& path, bool accepts_left_out, Session* caller) {
  if (import_ != nullptr) return WhyNotBegin();
  auto files = OpenForImport(path);
  if (!files) return files.error();
  const FileImport::Options options{.needs_empty = caller == nullptr,
                                    .accepts_left_out = accepts_left_out};
  Begin(std::make_unique<FileImport>(dialer_, *std::move(files), config_.databases, options), path,
        ImportState::kChecking);
  lifecycle_.set_loading(caller == nullptr);
  if (caller != nullptr) caller_ = Caller(clients_, *caller);
  return "";
}

std::string Importer::BeginCutover(const CutoverOptions& options, Session& caller) {
  if (status_.state == ImportState::kFailed)
    return "a cutover needs import_state:following, and the import has failed: " + status_.error;
  if (status_.state != ImportState::kFollowing)
    return fmt::format("a cutover needs import_state:following, and it is {}; see INFO import",
                       NameOf(status_.state));
  from_redis_->BeginCutover(options);
  status_.state = ImportState::kCuttingOver;
  caller_ = Caller(clients_, caller);
  Wake();
  return "";
}

std::string Importer::Stop(Session& caller) {
  if (import_ == nullptr || status_.is_over()) return "no import runs on this node";
  if (status_.state == ImportState::kCuttingOver) return "the cutover runs; wait for its end";
  status_.state = ImportState::kStopped;
  status_.error = "it was stopped";
  stopper_ = Caller(clients_, caller);
  Wake();
  return "";
}

void Importer::Work(Now now) {
  constexpr int64_t kLookUs = 20'000;
  due_us_ = INT64_MAX;
  if (import_ == nullptr) return;
  const ImportState before = status_.state;
  has_begun_ = has_begun_ || member_.is_formed();
  const bool may_run = !status_.is_over() && has_begun_ && MayRun();
  const bool more = may_run && Exchange(now);
  if (status_.is_over()) {
    End(now);
  } else if (from_redis_ != nullptr && status_.state != before) {
    caller_.Answer(clients_, status_.error, now, status_.remark);
    if (status_.state == ImportState::kFollowing)
      LogNotice(
          fmt::format("the import has the snapshot's {} keys and follows its source; DYN.IMPORT "
                      "CUTOVER ends it",
                      status_.counts.keys));
  }
  due_us_ = more ? 0 : now.monotonic_us + (may_run || !has_begun_ ? kLookUs : kLookUs / 20);
}

// Release 0.4 knows no jobs.
bool Importer::MayRun() {
  if (!replica_.are_members_exact()) return true;
  const std::optional<std::string>& refusal = job_.Hold();
  if (!refusal || refusal->empty()) return refusal.has_value();
  status_.state = ImportState::kFailed;
  status_.error = *refusal;
  return false;
}

bool Importer::Exchange(Now now) {
  const Now time = member_.ClusterTime(now);
  import_->TakeReplies(time.unix_ms(), {.is_cluster = member_.has_peers(), .owners = config_.dyn_n},
                       replica_.pages().open());
  const bool more = import_->Work(time, status_);
  status_.counts = import_->counts();
  if (!status_.is_over()) import_->SendRequests(now.monotonic_us);
  return more;
}

void Importer::End(Now now) {
  import_.reset();
  job_.End();
  from_redis_ = nullptr;
  has_begun_ = false;
  caller_.Answer(clients_, status_.error, now, status_.remark);
  stopper_.Answer(clients_, "", now);
  std::string counts = fmt::format("{} keys and {} commands were read", status_.counts.keys,
                                   status_.counts.commands);
  for (const auto& [what, count] : status_.counts.left_out)
    counts += fmt::format("; left out: {} {}", count, what);
  if (status_.state == ImportState::kDone) {
    lifecycle_.set_loading(false);
    LogNotice(WhatImportsLack());
    if (!status_.remark.empty()) LogWarning(status_.remark);
    return LogNotice("the import is done: " + counts);
  }
  LogWarning("the import is not complete: " + status_.error + " (" + counts + ")");
  if (lifecycle_.is_loading()) lifecycle_.RequestShutdown("--import has failed");
}

}  // namespace cartwheel::server
