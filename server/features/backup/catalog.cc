#include "server/features/backup/catalog.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/text/iso_time.h"

namespace cartwheel::server {
namespace {

constexpr const char* kNoFinishedBackup = "there is no finished backup in this location";

std::string NameAndEndOf(const History* history) {
  return NameOfHistory(history->id) + " up to " + FormatIsoTime(history->tip.newest_ms);
}

OrError<uint64_t> ChooseHistory(const Histories& histories, const HistoryChoice& choice) {
  if (choice.named != 0) {
    if (histories.Find(choice.named) != nullptr) return choice.named;
    return std::unexpected("this location has no history " + NameOfHistory(choice.named));
  }
  const History* const written = histories.Find(choice.written.history);
  if (choice.written.newest > (written == nullptr ? 0 : written->tip.newest))
    return std::unexpected(
        "this node does not see the newest backups that the writer has stored. All nodes must "
        "share the location");
  if (written != nullptr) return written->id;
  if (const auto own = histories.OwnEnds(choice.own); !own.empty()) return own.front()->id;
  const std::vector<const History*> ends = histories.CurrentEnds();
  if (ends.empty()) return std::unexpected(kNoFinishedBackup);
  if (ends.size() == 1) return ends.front()->id;
  return std::unexpected(
      fmt::format("this location has the backups of several clusters; add HISTORY and one of: {}",
                  fmt::join(ends | std::views::transform(NameAndEndOf), ", ")));
}

}  // namespace

// The tips are written last, and so read first.
OrError<Catalog> Catalog::Read(FileStore& store, const HistoryChoice& choice) {
  const auto histories = Histories::Read(store);
  if (!histories) return std::unexpected(histories.error());
  const auto chosen = ChooseHistory(*histories, choice);
  if (!chosen) return std::unexpected(chosen.error());
  Catalog catalog;
  catalog.history_ = *chosen;
  if (histories->Find(*chosen)->is_flat) catalog.fault_of_tip_ = histories->Find(*chosen)->fault;
  for (const auto& [id, last] : histories->LineageOf(*chosen)) {
    if (const auto added = catalog.AddHistory(store, *histories->Find(id), last); !added)
      return std::unexpected(added.error());
  }
  for (const History* const end : histories->CurrentEnds()) {
    if (!histories->LineageOf(*chosen).contains(end->id) ||
        histories->LineageOf(*chosen).at(end->id) < end->last())
      catalog.of_others_.push_back("Another cluster has written the history " + NameAndEndOf(end));
  }
  catalog.Link();
  if (std::ranges::none_of(catalog.moments_, [](const auto& each) {
        return each.second.is_restorable || each.second.lacks != 0;
      }))
    return std::unexpected(kNoFinishedBackup);
  return catalog;
}

OrError<> Catalog::AddHistory(FileStore& store, const History& history, int64_t last) {
  const std::string folder = history.folder();
  if (!history.fault.empty()) faults_of_histories_.push_back(history.fault);
  for (const char* const kind : {"changes/", "full/"}) {
    const auto paths = store.List(folder + kind);
    if (!paths) return std::unexpected(paths.error());
    for (const std::string& path : *paths) {
      const auto file = BackupFile::Parse(folder, path);
      if (!file || file->name.number > last) continue;
      Add(*file);
      // Changes may be stored before the first full backup.
      if (!history.is_flat && history.tip.newest == 0 && file->kind == BackupFile::Kind::kLast &&
          !file->name.is_full())
        EntryOf(folder, file->name.base, 0).is_begun = true;
    }
  }
  const HistoryTip& tip = history.tip;
  if (tip.before_flush <= last) before_flush_ = std::max(before_flush_, tip.before_flush);
  if (tip.full == 0 || tip.newest > last) return {};
  EntryOf(folder, tip.newest, tip.newest_ms).is_named = true;
  EntryOf(folder, tip.full, tip.full_ms).wanted_full =
      folder + "full/" + (history.is_flat ? TimeInName(tip.full) : NumberInName(tip.full)) + '*';
  return {};
}

Catalog::Entry& Catalog::EntryOf(const std::string& folder, int64_t number, int64_t time_ms) {
  Entry& entry = moments_.try_emplace(number, Entry{.folder = folder}).first->second;
  if (entry.time_ms == 0) entry.time_ms = time_ms;
  return entry;
}

void Catalog::Add(const BackupFile& file) {
  const BackupName& name = file.name;
  ++files_[{name.folder, name.is_full(), name.first}];
  if (file.kind != BackupFile::Kind::kLast && !name.folder.empty()) return;
  Entry& entry = EntryOf(name.folder, name.number, name.time_ms);
  entry.is_begun |= file.kind == BackupFile::Kind::kBegun;
  if (name.is_full()) entry.wanted_full = name.Text();
  if (file.kind != BackupFile::Kind::kLast) return;
  std::optional<BackupName>& own = name.is_full() ? entry.full : entry.changes;
  entry.is_ambiguous |= own.has_value() || entry.time_ms != name.time_ms;
  own = name;
}

// Changes behind a full backup that was never finished are of no use, but nothing is missing.
void Catalog::Link() {
  for (const auto& [number, entry] : moments_) {
    const bool is_oldest = entry.full && number == moments_.begin()->first;
    if (!entry.changes || is_oldest) continue;
    const int64_t base = entry.changes->base;
    EntryOf(entry.folder, base, entry.time_ms - (number - base)).is_named = true;
  }
  for (auto& [number, entry] : moments_) {
    if (entry.is_ambiguous || (!entry.full && !entry.changes)) {
      if (entry.is_ambiguous || (entry.is_named && !entry.is_begun)) entry.lacks = number;
    } else if (entry.full) {
      entry.is_restorable = true;
    } else {
      const Entry& base = moments_.at(entry.changes->base);
      entry.is_restorable = base.is_restorable;
      entry.lacks = base.lacks;
    }
  }
}

std::string Catalog::MissingFileOf(int64_t number) const {
  const Entry& entry = moments_.at(number);
  if (entry.is_ambiguous) return fmt::format("two files are of the moment {}", number);
  if (!entry.wanted_full.empty()) return "the file " + entry.wanted_full + " is missing";
  const bool is_first = std::ranges::none_of(
      moments_.begin(), moments_.find(number),
      [&entry](const auto& earlier) { return earlier.second.folder == entry.folder; });
  return fmt::format("the file {}{}/{}* is missing", entry.folder, is_first ? "full" : "changes",
                     entry.folder.empty() ? TimeInName(number) : NumberInName(number));
}

// After a step of the clock the times are not in the order of the moments.
OrError<int64_t> Catalog::NumberFor(RestoreTime when) const {
  using enum RestoreTime::Kind;
  if ((when.kind == kLatest || when.kind == kBeforeFlush) && !fault_of_tip_.empty())
    return std::unexpected(fault_of_tip_ +
                           ", so the newest moments may be missing too; name a time");
  if (when.kind == kBeforeFlush) {
    when.value = std::max(when.value, before_flush_);
    if (when.value == 0)
      return std::unexpected("the backups have no FLUSHALL or FLUSHDB; name a time");
  }
  std::optional<std::pair<int64_t, int64_t>> found;
  for (const auto& [number, entry] : moments_) {
    const int64_t place = when.kind == kAt ? entry.time_ms : number;
    if ((entry.is_restorable || entry.lacks != 0) && (when.kind == kLatest || place <= when.value))
      found = std::max(found, std::optional(std::pair(place, number)));
  }
  if (when.kind == kMoment && (!found || found->second != when.value))
    return std::unexpected("the moment of this plan is not in the backups any more");
  if (found) return found->second;
  return std::unexpected(when.kind == kAt ? "the backups begin after " + FormatIsoTime(when.value)
                                          : "the backups begin after the last flush");
}

OrError<std::vector<BackupName>> Catalog::ChainFor(RestoreTime when) const {
  const auto number = NumberFor(when);
  if (!number) return std::unexpected(number.error());
  const Entry& entry = moments_.at(*number);
  if (!entry.is_restorable)
    return std::unexpected(FormatIsoTime(entry.time_ms) +
                           " cannot be restored: " + MissingFileOf(entry.lacks));
  std::vector<BackupName> chain{entry.name()};
  while (!chain.back().is_full()) chain.push_back(moments_.at(chain.back().base).name());
  std::ranges::reverse(chain);
  return chain;
}

std::vector<BackupName> Catalog::Finished() const {
  std::vector<BackupName> names;
  for (const auto& [number, entry] : moments_) {
    if (entry.full) names.push_back(*entry.full);
    if (entry.changes) names.push_back(*entry.changes);
  }
  return names;
}

size_t Catalog::FilesOf(const BackupName& name) const {
  return files_.at({name.folder, name.is_full(), name.first});
}

std::vector<std::string> Catalog::Faults() const {
  std::vector<std::string> faults;
  for (const auto& [number, entry] : moments_) {
    if (entry.lacks == number || (!entry.wanted_full.empty() && !entry.full && !entry.is_begun))
      faults.push_back(MissingFileOf(number));
  }
  faults.append_range(faults_of_histories_);
  return faults;
}

std::vector<std::string> Catalog::Describe() const {
  constexpr int64_t kGapMs = 120'000;  // an idle cluster writes once a minute
  constexpr size_t kMostEvents = 100;
  std::vector<std::pair<int64_t, int64_t>> spans;
  std::vector<std::string> events;
  bool goes_on = false;
  for (const auto& [number, entry] : moments_) {
    if (entry.lacks != 0) goes_on = false;
    if (!entry.is_restorable) continue;
    if (!std::exchange(goes_on, true) || entry.time_ms < spans.back().second ||
        entry.time_ms > spans.back().second + kGapMs)
      spans.emplace_back(entry.time_ms, 0);
    spans.back().second = entry.time_ms;
    const auto add = [&](const char* what) {
      events.push_back(FormatIsoTime(spans.back().second) + "  " + what);
    };
    if (entry.full) add("full backup");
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
  events.append_range(of_others_);
  return events;
}

}  // namespace cartwheel::server
