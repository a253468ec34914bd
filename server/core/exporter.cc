#include "server/core/exporter.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/rendezvous.h"
#include "server/peers/node_driver.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr size_t kMostExports = 4;
constexpr std::string_view kTooManyExports = "too many exports run on this node; try again later";

}  // namespace

Exporter::Job::Job(Exporter& exporter, bool with_keys, const std::function<void(StoredKey)>& note,
                   Now now)
    : client(exporter.server_, "export", now),
      rdb({.databases = with_keys ? exporter.config_.databases : 0,
           .owners = exporter.member_.default_levels().r,
           .format = note ? RdbFormat::kRedis70 : exporter.config_.rdb_format,
           .note_field_expiries = note}),
      progress("exporting", now.monotonic_us),
      complete_us(now.monotonic_us) {
  exporter.Wake();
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
  constexpr int64_t kPatienceUs = 10'000'000;
  Session* const client = ClientOf(job);
  if (!job.file && client == nullptr) return "its client is gone";
  if (std::string why = job.client.WhyClosed(); !why.empty()) return why;
  // Owners that are being filled would list too few keys.
  const bool is_complete =
      !member_.has_peers() || member_.node().CountCopies(member_.default_levels()).least > 0;
  if (is_complete) job.complete_us = now.monotonic_us;
  if (now.monotonic_us - job.complete_us > kPatienceUs)
    return "some partitions have no complete copy that this node can reach";
  std::string bytes;
  if ((job.file ? job.file->waiting_bytes() : client->unsent_bytes()) < kMostWaiting) {
    bytes = job.rdb.OnReplies(job.client.TakeReplies(now));
    if (!job.rdb.error().empty()) return job.rdb.error();
    if (is_complete) job.client.Send(job.rdb.TakeRequests(now.monotonic_us), now);
  }
  job.progress.Update(job.rdb.keys(), job.rdb.keys_expected(), now.monotonic_us);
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
