#include "server/features/transfer/replica_stream.h"

#include <utility>
#include <vector>

#include "cluster/base/stored_name.h"
#include "server/features/transfer/field_expiries.h"

namespace cartwheel::server {

ReplicaStream::ReplicaStream(Dialer& dialer, KeyMirrors mirrors)
    : map_(dialer, {.address = SourceAddress::Self("export")}),
      reader_(dialer, map_),
      client_(dialer, map_.options().address),
      mirrors_(std::move(mirrors)) {}

// No read has shown the changes of a commit that failed.
void ReplicaStream::Note(const cluster::KeyEvent& event) {
  if (event.names_key()) Note({event.database, std::string(cluster::ClientNameOf(event.key))});
  if (event.cause == cluster::Cause::kDatabaseFlushed) flushed_.emplace(event.database);
  if (event.cause == cluster::Cause::kAllFlushed) flushed_.emplace(std::nullopt);
}

std::string ReplicaStream::Work(Now now, bool is_urgent) {
  constexpr int64_t kBeatUs = 1'000'000;
  std::string out;
  if (const auto round = reader_.Take(now.monotonic_us, now.unix_ms())) {
    if (!*round) error_ = round->error();
    if (!*round) return out;
    dirty_.NoteCopied(**round, now.monotonic_us);
    for (const DumpedKey& key : **round) Append(key, out);
  }
  if (!reader_.is_reading()) BeginRound(now, is_urgent, out);
  if (now.monotonic_us >= beat_at_us_) {
    beat_at_us_ = now.monotonic_us + kBeatUs;
    AppendRequest({"PING"}, out);
    NoteFunctions();
    mirrors_.DropUnused(now.monotonic_us);
  }
  FollowFunctions(now, out);
  offset_ += out.size();
  return out;
}

// A flush stands between two rounds. A key that was written after it is dirty again.
void ReplicaStream::BeginRound(Now now, bool is_urgent, std::string& out) {
  constexpr size_t kBytesInRound = 4UL << 20;
  for (const auto& database : std::exchange(flushed_, {})) {
    if (database) Select(*database, out);
    AppendRequest({database ? "FLUSHDB" : "FLUSHALL"}, out);
    mirrors_.Clear();
  }
  const size_t full = out.size() + kBytesInRound;
  std::vector<StoredKey> to_read;
  for (StoredKey& key : dirty_.Take(now.monotonic_us, is_urgent)) {
    if (out.size() > full) {
      dirty_.Add(std::move(key));
    } else if (!AppendFromMirror(key, now, out)) {
      to_read.push_back(std::move(key));
    }
  }
  reading_ = to_read.size();
  reader_.Begin(to_read);
}

bool ReplicaStream::AppendFromMirror(const StoredKey& key, Now now, std::string& out) {
  constexpr int64_t kRestsForCost = 20;
  const auto update = mirrors_.Follow(key, now);
  if (!update) return false;
  const size_t before = out.size();
  Select(key.first, out);
  if (update->whole) Append(*update->whole, out);
  out += update->commands;
  dirty_.Rest(key, out.size() - before, kRestsForCost * update->cost_us, now.monotonic_us);
  return true;
}

void ReplicaStream::Append(const DumpedKey& key, std::string& out) {
  const auto& [database, name] = key.key;
  Select(database, out);
  if (key.payload.empty()) return AppendRequest({"DEL", name}, out);
  const std::string expiry = std::to_string(key.expire_at.value_or(0));
  if (!HasExpiringFields(key.payload))
    return AppendRequest({"RESTORE", name, expiry, key.payload, "REPLACE", "ABSTTL"}, out);
  const SplitHash hash = SplitFieldExpiries(key.payload);
  AppendRequest({"RESTORE", name, expiry, hash.payload, "REPLACE", "ABSTTL"}, out);
  for (const auto& [at_ms, fields] : hash.expiries) {
    const std::string time = std::to_string(at_ms);
    const std::string count = std::to_string(fields.size());
    std::vector<std::string_view> args = {"HPEXPIREAT", name, time, "FIELDS", count};
    args.insert(args.end(), fields.begin(), fields.end());
    AppendRequest(args, out);
  }
}

void ReplicaStream::Select(cluster::Database database, std::string& out) {
  if (std::exchange(selected_, database) != database)
    AppendRequest({"SELECT", std::to_string(database)}, out);
}

void ReplicaStream::FollowFunctions(Now now, std::string& out) {
  if (const auto answers = client_.Take(now.monotonic_us)) {
    if (!*answers) {
      wants_functions_ = true;
    } else if (const std::string& dump = (**answers)[0].text; dump != functions_) {
      functions_ = dump;
      AppendRequest({"FUNCTION", "RESTORE", dump, "FLUSH"}, out);
    }
  } else if (!client_.is_asking() && std::exchange(wants_functions_, false)) {
    client_.Ask({"FUNCTION", "DUMP"});
  }
}

std::string ReplicaStream::AskForOffset() {
  std::string out;
  AppendRequest({"REPLCONF", "GETACK", "*"}, out);
  offset_ += out.size();
  return out;
}

bool ReplicaStream::is_close() const {
  constexpr size_t kFewKeys = 1024;
  return dirty_.without_resting() < kFewKeys;
}

bool ReplicaStream::is_idle() const {
  return waiting_keys() == 0 && flushed_.empty() && !wants_functions_ && !client_.is_asking();
}

}  // namespace cartwheel::server
