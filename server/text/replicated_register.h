// Named records that all members of a cluster are to have alike: users, libraries of functions and
// shared options. Members that have told each other their records have the same ones, whatever the
// order of the messages.
//
// A Record has a `name`, a `time_ms`, `==`, and a `Merge` that is commutative, associative and
// idempotent. A client's change is a record that wins its merge at the other members.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "cluster/base/node_id.h"
#include "storage/engine.h"

namespace cartwheel::server {

template <typename Record>
class ReplicatedRegister {
 public:
  // Returns nullptr if the register has never had the name.
  const Record* Find(std::string_view name) const {
    const auto found = records_.find(name);
    return found == records_.end() ? nullptr : &found->second;
  }
  const std::map<std::string, Record, std::less<>>& all() const { return records_; }

  // Returns a time that is later than that of every record, also if the clock has gone back.
  uint64_t NextTime(int64_t now_ms) const {
    return std::max(static_cast<uint64_t>(now_ms), latest_ms_ + 1);
  }

  bool IsNews(const Record& told) const { return Merged(told).has_value(); }
  // Makes a client's change.
  void Put(Record changed) {
    unstored_.insert(changed.name);
    Keep(std::move(changed));
  }
  // Takes in what another member has told. Returns whether the record of that name has changed.
  bool Merge(const Record& told) {
    std::optional<Record> merged = Merged(told);
    if (!merged) return false;
    Put(*std::move(merged));
    return true;
  }

  // --- Storage, for a register that has any. A record is under its name behind a prefix, in kMeta.

  // Replaces all records. `decode(name, bytes)` returns a record, or nullopt to leave it out.
  void Load(storage::Engine& engine, std::string_view prefix, auto decode) {
    records_.clear();
    unstored_.clear();
    const auto cursor = engine.NewCursor(storage::Keyspace::kMeta);
    for (cursor->Seek(prefix); cursor->Valid() && cursor->key().starts_with(prefix);
         cursor->Next()) {
      std::optional<Record> record =
          decode(std::string(cursor->key().substr(prefix.size())), cursor->value());
      if (record) Keep(*std::move(record));
    }
  }
  // Calls `put(key, record)` for each record that has changed since the last MarkStored.
  void Stage(std::string_view prefix, auto put) const {
    for (const std::string& name : unstored_) put(std::string(prefix) + name, *Find(name));
  }
  void MarkStored() { unstored_.clear(); }

 private:
  std::optional<Record> Merged(const Record& told) const {
    const Record* const known = Find(told.name);
    if (known == nullptr) return told;
    Record merged = *known;
    merged.Merge(told);
    return merged == *known ? std::nullopt : std::optional(std::move(merged));
  }
  void Keep(Record record) {
    latest_ms_ = std::max(latest_ms_, record.time_ms);
    std::string name = record.name;
    records_.insert_or_assign(std::move(name), std::move(record));
  }

  std::map<std::string, Record, std::less<>> records_;
  std::set<std::string> unstored_;  // names
  uint64_t latest_ms_ = 0;
};

// The record in which the later change wins.
struct LatestValue {
  std::string name{};
  uint64_t time_ms = 0;                     // Unix time, about
  cluster::NodeId node = cluster::kNoNode;  // where the change was made; it breaks a tie
  bool is_deleted = false;
  std::string value{};

  bool IsBefore(const LatestValue& other) const {
    return std::tie(time_ms, node) < std::tie(other.time_ms, other.node);
  }
  void Merge(const LatestValue& other) {
    if (IsBefore(other)) *this = other;
  }
  bool operator==(const LatestValue&) const = default;
};

}  // namespace cartwheel::server
