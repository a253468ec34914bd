#include "server/transfer/scan_export.h"

#include "cluster/coordinator/node.h"
#include "server/ops/redis_dump.h"
#include "server/text/text.h"

namespace cartwheel::server {

std::string ScanExport::Work(RdbWriter& rdb, Progress& progress, Now now) {
  if (const auto answers = client_.Take(now.monotonic_us)) {
    if (!*answers) return RepeatLater(answers->error(), now);
    if (std::string error = Take(**answers, rdb); !error.empty()) return error;
    failures_ = 0;
    progress.Update(static_cast<uint64_t>(ParseInteger(cursor_).value_or(0)), cluster::kEndPlace,
                    now.monotonic_us);
  }
  if (database_ == databases_) rdb.End();
  if (rdb.is_done() || client_.is_asking() || now.monotonic_us < ask_at_us_) return "";
  // Owners that are being filled would list too few keys.
  if (member_.node().CountCopies(member_.default_levels()).least == 0)
    return RepeatLater("some partitions have no complete copy that this node can reach", now);
  Ask();
  return "";
}

// Nodes that stand in for owners do not know all keys, hence PR.
void ScanExport::Ask() {
  client_.Ask({"select", std::to_string(database_)});
  for (const std::string& key : keys_) client_.Ask({"dyn.dump", key});
  if (!cursor_.empty())
    client_.Ask({"dyn.quorum", "pr", std::to_string(member_.default_levels().r), "scan", cursor_,
                 "count", "256"});
}

std::string ScanExport::Take(const std::vector<FlatReply>& answers, RdbWriter& rdb) {
  for (size_t i = 0; i < keys_.size(); ++i) {
    const cluster::KeyRef ref{static_cast<cluster::Database>(database_), keys_[i]};
    const FlatReply& dump = answers[i + 1];
    if (dump.is_null) continue;  // deleted since it was listed
    if (dump.items.size() != 2 || dump.items[1].size() <= kDumpFooterBytes)
      return NameOfKey(ref.database, ref.key) + " cannot be read";
    const int64_t expire_at = ParseInteger(dump.items[0]).value_or(-1);
    rdb.AddPayload(ref, expire_at < 0 ? cluster::kNoExpiry : expire_at, dump.items[1]);
  }
  if (cursor_.empty()) {
    ++database_;
    cursor_ = "0";
    keys_.clear();
  } else {
    const std::vector<std::string>& page = answers.back().items;
    cursor_ = page[0] == "0" ? "" : page[0];
    keys_.assign(page.begin() + 1, page.end());
  }
  return rdb.error();
}

std::string ScanExport::RepeatLater(const std::string& why, Now now) {
  constexpr int kMostFailures = 40;
  ask_at_us_ = now.monotonic_us + 250'000;
  return ++failures_ < kMostFailures ? "" : why;
}

}  // namespace cartwheel::server
