#include "server/features/backup/own_series.h"

#include <string>

#include "cluster/base/byte_fields.h"
#include "cluster/base/rendezvous.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kSeriesKey = "backup-series";  // in kMeta; a u64 for each

}  // namespace

std::vector<uint64_t> OwnSeries::All() const {
  cluster::ByteReader in(engine_.Get(storage::Keyspace::kMeta, kSeriesKey).value_or(""));
  std::vector<uint64_t> all;
  while (!in.empty()) all.push_back(in.U64());
  return all;
}

void OwnSeries::Add(uint64_t series) {
  constexpr size_t kMostSeries = 256;
  if (Has(series)) return;
  std::vector<uint64_t> all = All();
  if (all.size() >= kMostSeries) all.erase(all.begin());
  all.push_back(series);
  std::string bytes;
  for (const uint64_t each : all) cluster::ByteWriter(bytes).U64(each);
  engine_.Put(storage::Keyspace::kMeta, kSeriesKey, bytes);
  member_.NoteChange();
  has_news_ = true;
}

uint64_t OwnSeries::AddNew() {
  const uint64_t series = cluster::NextRandom(random_state_) | 1;
  Add(series);
  return series;
}

}  // namespace cartwheel::server
