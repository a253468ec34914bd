#include "server/features/backup/catalog.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/text/iso_time.h"

namespace cartwheel::server {

// `latest` is written last, and so read first.
OrError<Catalog> Catalog::Read(FileStore& store) {
  Catalog catalog;
  const auto latest = ReadLatest(store);
  for (const char* const folder : {"changes/", "full/"}) {
    const auto names = store.List(folder);
    if (!names) return std::unexpected(names.error());
    for (const std::string& name : *names) catalog.Add(name);
  }
  if (!latest || latest->series == 0) {
    catalog.fault_of_latest_ = latest ? "the file latest is missing" : latest.error();
  } else if (latest->full_ms != 0) {
    catalog.moments_[latest->time_ms].is_named = true;
    Files& full = catalog.moments_[latest->full_ms].full;
    full.name.time_ms = latest->full_ms;
    catalog.before_flush_ms_ = latest->before_flush_ms;
  }
  catalog.Link();
  if (std::ranges::none_of(catalog.moments_, [](const auto& each) {
        return each.second.is_restorable || each.second.lacks_ms != 0;
      }))
    return std::unexpected("there is no finished backup in this location");
  return catalog;
}

void Catalog::Add(const std::string& file) {
  const auto name = BackupName::Parse(file);
  if (!name) return;
  Entry& entry = moments_[name->time_ms];
  Files& files = name->base_ms == 0 ? entry.full : entry.changes;
  files.name = *name;
  ++files.count;
  files.is_begun |= file.contains(".begun");
  files.is_finished |= !file.contains('.');
}

// Changes behind a full backup that was never finished are of no use, but nothing is missing.
void Catalog::Link() {
  for (const auto& [time_ms, entry] : moments_) {
    const bool is_oldest = entry.full.is_finished && time_ms == moments_.begin()->first;
    if (entry.changes.is_finished && !is_oldest)
      moments_[entry.changes.name.base_ms].is_named = true;
  }
  for (auto& [time_ms, entry] : moments_) {
    if (entry.full.is_finished) {
      entry.is_restorable = true;
    } else if (entry.changes.is_finished) {
      const Entry& base = moments_.at(entry.changes.name.base_ms);
      entry.is_restorable = base.is_restorable;
      entry.lacks_ms = base.lacks_ms;
    } else if (entry.is_named && !entry.full.is_begun) {
      entry.lacks_ms = time_ms;
    }
  }
}

std::string Catalog::MissingFileOf(int64_t time_ms) const {
  const BackupName& full = moments_.at(time_ms).full.name;
  if (full.time_ms != 0) return "the file " + full.Text() + " is missing";
  return fmt::format("the file {}/{}* is missing",
                     time_ms == moments_.begin()->first ? "full" : "changes", TimeInName(time_ms));
}

OrError<std::vector<BackupName>> Catalog::ChainFor(RestoreTime when) const {
  using enum RestoreTime::Kind;
  if (when.kind != kAt && !fault_of_latest_.empty())
    return std::unexpected(fault_of_latest_ +
                           ", so the newest moments may be missing too; name a time");
  if (when.kind == kBeforeFlush) {
    when.unix_ms = std::max(when.unix_ms, before_flush_ms_);
    if (when.unix_ms == 0)
      return std::unexpected("the backups have no FLUSHALL or FLUSHDB; name a time");
  }
  const auto is_meant = [when](const auto& each) {
    const auto& [time_ms, entry] = each;
    return (entry.is_restorable || entry.lacks_ms != 0) &&
           (when.kind == kLatest || time_ms <= when.unix_ms);
  };
  const auto found = std::find_if(moments_.rbegin(), moments_.rend(), is_meant);
  if (found == moments_.rend())
    return std::unexpected("the backups begin after " + FormatIsoTime(when.unix_ms));
  const auto& [time_ms, entry] = *found;
  if (!entry.is_restorable)
    return std::unexpected(FormatIsoTime(time_ms) +
                           " cannot be restored: " + MissingFileOf(entry.lacks_ms));
  std::vector<BackupName> chain{entry.name()};
  while (chain.back().base_ms != 0) chain.push_back(moments_.at(chain.back().base_ms).name());
  std::ranges::reverse(chain);
  return chain;
}

std::vector<BackupName> Catalog::Finished() const {
  std::vector<BackupName> names;
  for (const auto& [time_ms, entry] : moments_) {
    if (entry.full.is_finished) names.push_back(entry.full.name);
    if (entry.changes.is_finished) names.push_back(entry.changes.name);
  }
  return names;
}

size_t Catalog::FilesOf(const BackupName& name) const {
  const Entry& entry = moments_.at(name.time_ms);
  return (name.base_ms == 0 ? entry.full : entry.changes).count;
}

std::vector<std::string> Catalog::Faults() const {
  std::vector<std::string> faults;
  for (const auto& [time_ms, entry] : moments_) {
    const Files& full = entry.full;
    if (entry.lacks_ms == time_ms ||
        (full.name.time_ms != 0 && !full.is_finished && !full.is_begun))
      faults.push_back(MissingFileOf(time_ms));
  }
  if (!fault_of_latest_.empty()) faults.push_back(fault_of_latest_);
  return faults;
}

std::vector<std::string> Catalog::Describe() const {
  constexpr int64_t kGapMs = 120'000;  // an idle cluster writes once a minute
  constexpr size_t kMostEvents = 100;
  std::vector<std::pair<int64_t, int64_t>> spans;
  std::vector<std::string> events;
  bool goes_on = false;
  for (const auto& [time_ms, entry] : moments_) {
    if (entry.lacks_ms != 0) goes_on = false;
    if (!entry.is_restorable) continue;
    if (!std::exchange(goes_on, true) || time_ms - spans.back().second > kGapMs)
      spans.emplace_back(time_ms, 0);
    spans.back().second = time_ms;
    const auto add = [&](const char* what) {
      events.push_back(FormatIsoTime(spans.back().second) + "  " + what);
    };
    if (entry.full.is_finished) add("full backup");
    if (entry.name().occasion == Occasion::kFlush) add("just before FLUSHALL or FLUSHDB");
    if (entry.name().occasion == Occasion::kRestore) add("just before a restore");
  }
  if (events.size() > kMostEvents) {
    events.erase(events.begin(), events.end() - kMostEvents);
    events[0] = "(earlier lines are left out)";
  }
  for (const auto& [first, last] : spans)
    events.push_back(fmt::format("Any time from {} to {} can be restored.", FormatIsoTime(first),
                                 FormatIsoTime(last)));
  return events;
}

}  // namespace cartwheel::server
