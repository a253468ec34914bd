#include "server/features/backup/own_histories.h"

#include <algorithm>
#include <string>

#include "cluster/base/byte_fields.h"
#include "cluster/base/rendezvous.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kOwnHistoriesKey = "backup-series";  // in kMeta; a u64 for each

}  // namespace

std::vector<uint64_t> OwnHistories::All() const {
  cluster::ByteReader in(engine_.Get(storage::Keyspace::kMeta, kOwnHistoriesKey).value_or(""));
  std::vector<uint64_t> all;
  while (!in.empty()) all.push_back(in.U64());
  return all;
}

void OwnHistories::Add(uint64_t history) {
  constexpr size_t kMostHistories = 256;
  std::vector<uint64_t> all = All();
  if (std::ranges::contains(all, history)) return;
  if (all.size() >= kMostHistories) all.erase(all.begin());
  all.push_back(history);
  std::string bytes;
  for (const uint64_t each : all) cluster::ByteWriter(bytes).U64(each);
  engine_.Put(storage::Keyspace::kMeta, kOwnHistoriesKey, bytes);
  member_.NoteChange();
  has_news_ = true;
}

uint64_t OwnHistories::AddNew() {
  const uint64_t history = cluster::NextRandom(random_state_) | 1;
  Add(history);
  return history;
}

}  // namespace cartwheel::server
