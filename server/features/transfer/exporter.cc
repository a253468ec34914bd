#include "server/features/transfer/exporter.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/rendezvous.h"
#include "server/blocks/block_runner.h"
#include "server/blocks/shared_functions.h"
#include "server/features/transfer/growing_file.h"
#include "server/features/transfer/moment_export.h"
#include "server/invoke/space_limits.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr size_t kMostExports = 4;
constexpr std::string_view kTooManyExports = "too many exports run on this node; try again later";

}  // namespace

struct Exporter::Job {
  Job(Exporter& exporter, bool with_keys, const std::function<void(StoredKey)>& note, Now now)
      : rdb({EncodingsOf(exporter.config_), note}, DumpOfFunctions(exporter.blocks_)),
        progress("exporting", now.monotonic_us),
        has_room_us(now.monotonic_us) {
    with_keys ? void(keys.emplace(exporter.post_)) : rdb.End();
    exporter.Wake();
    if (with_keys && exporter.space_.index_bytes() != 0)
      LogWarning("an RDB file has no indexes: send FT.CREATE to the server that loads it");
  }

  RdbWriter rdb;
  std::optional<MomentExport> keys;
  Progress progress;
  Caller caller;
  SessionId replica = 0;  // instead of a caller
  std::optional<GrowingFile> file;
  std::string mark;     // that ends the reply to SYNC
  int64_t has_room_us;  // when the client or the disk last kept up
};

Exporter::Exporter(const Config& config, PostOffice& post, const BlockRunner& blocks,
                   const SpaceLimits& space, Clients& clients, uint64_t seed)
    : config_(config),
      post_(post),
      blocks_(blocks),
      space_(space),
      clients_(clients),
      random_state_(seed) {}

Exporter::~Exporter() = default;

const Progress* Exporter::progress() const {
  return jobs_.empty() ? nullptr : &jobs_.front().progress;
}

std::string Exporter::SendTo(Session& client, Now now) {
  if (jobs_.size() >= kMostExports) return std::string(kTooManyExports);
  Job& job = jobs_.emplace_back(*this, !client.settings.syncs_only_functions, nullptr, now);
  job.mark = RandomDigits();
  job.caller = Caller(clients_, client, /*streams=*/true);
  client.writer().Raw("$EOF:" + job.mark + "\r\n");
  return "";
}

std::string Exporter::SendToReplica(Session& replica, const std::function<void(StoredKey)>& note,
                                    Now now) {
  if (jobs_.size() >= kMostExports) return std::string(kTooManyExports);
  Job& job = jobs_.emplace_back(*this, true, note, now);
  job.mark = RandomDigits();
  job.replica = replica.id;
  replica.writer().Raw("+FULLRESYNC " + RandomDigits() + " 0\r\n$EOF:" + job.mark + "\r\n");
  replica.settings.is_replica = true;
  return "";
}

std::string Exporter::RandomDigits() {
  const uint64_t first = cluster::NextRandom(random_state_);
  return fmt::format("{:020}{:020}", first, cluster::NextRandom(random_state_));
}

// Returns nullptr if it is gone.
Session* Exporter::ClientOf(const Job& job) const {
  Session* const client = job.replica != 0 ? clients_.Find(job.replica) : job.caller.Find(clients_);
  return client != nullptr && client->closing() ? nullptr : client;
}

bool Exporter::is_saving() const {
  return std::ranges::any_of(jobs_, [](const Job& job) { return job.file.has_value(); });
}

void Exporter::Save(Session* caller, Now now) {
  saves_again_ = is_saving();
  if (saves_again_) return;
  Job& job = jobs_.emplace_back(*this, true, nullptr, now);
  job.file.emplace(config_.rdb_file);
  if (caller != nullptr) job.caller = Caller(clients_, *caller);
}

void Exporter::Work(Now now) {
  constexpr int64_t kLookUs = 5'000;  // for a disk or a client that was behind
  jobs_.remove_if([&](Job& job) {
    const auto outcome = Continue(job, now);
    if (outcome) End(job, *outcome, now);
    return outcome.has_value();
  });
  if (saves_again_) Save(nullptr, now);
  due_us_ = jobs_.empty() ? INT64_MAX : now.monotonic_us + kLookUs;
}

// Returns nullopt until the job is over; then why it has failed, or "".
std::optional<std::string> Exporter::Continue(Job& job, Now now) {
  constexpr size_t kMostWaiting = 4UL << 20;
  constexpr int64_t kPatienceUs = 600'000'000;  // all nodes keep old records meanwhile
  Session* const client = ClientOf(job);
  if (!job.file && client == nullptr) return "its client is gone";
  if (!job.rdb.is_done() &&
      (job.file ? job.file->waiting_bytes() : client->unsent_bytes()) < kMostWaiting) {
    job.has_room_us = now.monotonic_us;
    if (std::string why = job.keys->Work(job.rdb, job.progress, now); !why.empty()) return why;
  }
  if (now.monotonic_us - job.has_room_us > kPatienceUs)
    return "its bytes have not been taken for ten minutes";
  std::string bytes = job.rdb.Take();
  if (job.file) return job.file->Write(bytes, job.rdb.is_done());
  if (job.rdb.is_done()) bytes += job.mark;
  client->replies.Append(bytes);
  clients_.Touch(*client);
  return job.rdb.is_done() ? std::optional("") : std::nullopt;
}

// A client learns of a failure by a connection that ends before the mark.
void Exporter::End(Job& job, const std::string& error, Now now) {
  error.empty() ? LogNotice(fmt::format("exported {} keys to {}", job.rdb.keys(),
                                        job.file ? config_.rdb_file : "a client"))
                : LogWarning("the export has failed: " + error);
  if (const std::string dropped = job.rdb.DescribeDropped(); error.empty() && !dropped.empty())
    LogWarning(dropped);
  if (job.file) {
    save_error_ = error;
    if (error.empty()) saved_unix_ms_ = now.unix_ms();
    job.caller.Answer(clients_, error, now);
  } else if (Session* const client = ClientOf(job)) {
    client->settings.has_snapshot = error.empty();
    if (job.replica == 0 || !error.empty()) clients_.Close(*client, error, error.empty());
  }
}

}  // namespace cartwheel::server
