#include "server/features/backup/histories.h"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/byte_fields.h"
#include "server/features/backup/backup_files.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr size_t kBytesOfHistoryName = 16;
constexpr uint64_t kIdOfFlatWithoutTip = 2;  // all others are odd

// Fails only if the store does.
OrError<History> ReadHistory(FileStore& store, uint64_t id) {
  History history{.id = id};
  if (const auto reached = store.Get(history.file()); !reached)
    return std::unexpected(reached.error());
  const auto content = ReadBackupFile(store, history.file());
  cluster::ByteReader in(content && *content ? std::string_view(**content) : "");
  history.first = static_cast<int64_t>(in.Varint());
  history.is_takeover = in.U8() != 0;
  while (in.ok() && !in.empty()) history.parents.insert(in.U64());
  if (in.ok()) return history;
  return History{.id = id,
                 .fault = content ? "the file " + history.file() + " is missing" : content.error()};
}

void SortNewestFirst(std::vector<const History*>& histories) {
  std::ranges::sort(histories, std::greater(),
                    [](const History* each) { return std::pair(each->last(), each->id); });
}

}  // namespace

std::string NameOfHistory(uint64_t id) {
  return fmt::format("{:016x}", id);
}

std::optional<uint64_t> ParseNameOfHistory(std::string_view name) {
  uint64_t id = 0;
  std::from_chars(name.data(), name.data() + name.size(), id, 16);
  return id != 0 && NameOfHistory(id) == name ? std::optional(id) : std::nullopt;
}

std::string History::folder() const {
  return is_flat ? "" : NameOfHistory(id) + '/';
}

std::string History::file() const {
  return is_flat ? kTipOfFlatHistory : kFolderOfHistories + NameOfHistory(id);
}

std::string History::FileOf(const HistoryTip& new_tip) const {
  return fmt::format("{}.{}-at-{}-full-{}-at-{}-flush-{}", file(), NumberInName(new_tip.newest),
                     TimeInName(new_tip.newest_ms), NumberInName(new_tip.full),
                     TimeInName(new_tip.full_ms), NumberInName(new_tip.before_flush));
}

OrError<> History::Write(FileStore& store) const {
  std::string content;
  cluster::ByteWriter out(content);
  out.Varint(static_cast<uint64_t>(first)).U8(is_takeover ? 1 : 0);
  for (const uint64_t parent : parents) out.U64(parent);
  return WriteBackupFile(store, file(), content);
}

// ---- reading

OrError<Histories> Histories::Read(FileStore& store, const Histories& known) {
  auto files = store.List(kFolderOfHistories);
  if (!files) return std::unexpected(files.error());
  std::ranges::sort(*files);
  Histories read;
  for (const std::string& file : *files) {
    const auto id = ParseNameOfHistory(std::string_view(file).substr(
        std::string_view(kFolderOfHistories).size(), kBytesOfHistoryName));
    if (!id) continue;
    if (const History* const same = known.Find(*id); same != nullptr && same->fault.empty()) {
      read.all_.try_emplace(*id, History{*id, same->first, same->is_takeover, same->parents});
    } else if (!read.all_.contains(*id)) {
      auto history = ReadHistory(store, *id);
      if (!history) return std::unexpected(history.error());
      read.all_.emplace(*id, *std::move(history));
    }
    read.AddTip(*id, file);
  }
  const auto flat = std::ranges::find(known.all_ | std::views::values, true, &History::is_flat);
  if (flat.base() != known.all_.end()) read.all_.emplace((*flat).id, *flat);
  if (!known.all_.empty()) return read;
  return read.AddFlat(store).transform([&] { return std::move(read); });
}

// Two writers may each have a part of the news.
void Histories::AddTip(uint64_t id, const std::string& file) {
  History& history = all_.at(id);
  std::vector<std::string_view> words;
  for (const auto word : std::string_view(file).substr(file.find('.') + 1) | std::views::split('-'))
    words.emplace_back(word);
  constexpr size_t kWordsOfTip = 9;
  if (words.size() != kWordsOfTip) return;
  const auto number_in = [](std::string_view digits) {
    int64_t number = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), number);
    return number;
  };
  const HistoryTip tip{number_in(words[0]), TimeOfName(words[2]), number_in(words[4]),
                       TimeOfName(words[6]), number_in(words[8])};
  if (history.FileOf(tip) != file) return;
  history.tip_files.push_back(file);
  HistoryTip& all = history.tip;
  if (tip.newest > all.newest)
    std::tie(all.newest, all.newest_ms) = std::tie(tip.newest, tip.newest_ms);
  if (tip.full > all.full) std::tie(all.full, all.full_ms) = std::tie(tip.full, tip.full_ms);
  all.before_flush = std::max(all.before_flush, tip.before_flush);
}

OrError<> Histories::AddFlat(FileStore& store) {
  const auto fulls = store.List("full/");
  if (!fulls) return std::unexpected(fulls.error());
  const auto reached = store.Get(kTipOfFlatHistory);
  if (!reached) return std::unexpected(reached.error());
  if (fulls->empty() && !*reached) return {};
  const auto content = ReadBackupFile(store, kTipOfFlatHistory);
  cluster::ByteReader in(content && *content ? std::string_view(**content) : "");
  History flat{.id = in.U64(), .is_flat = true};
  flat.tip.newest = flat.tip.newest_ms = static_cast<int64_t>(in.Little<6>());
  flat.tip.full = flat.tip.full_ms = static_cast<int64_t>(in.Little<6>());
  flat.tip.before_flush = static_cast<int64_t>(in.Little<6>());
  if (!in.ok()) {
    flat = {.id = kIdOfFlatWithoutTip, .is_flat = true};
    flat.fault = content ? "the file latest is missing" : content.error();
  }
  all_.emplace(flat.id, std::move(flat));
  return {};
}

// ---- how they are related

const History* Histories::Find(uint64_t id) const {
  const auto found = all_.find(id);
  return found == all_.end() ? nullptr : &found->second;
}

Lineage Histories::LineageOf(uint64_t id) const {
  Lineage lineage;
  for (std::vector<std::pair<uint64_t, int64_t>> open = {{id, INT64_MAX}}; !open.empty();) {
    const auto [next, last] = open.back();
    open.pop_back();
    const History* const history = Find(next);
    if (history == nullptr) continue;
    const auto [at, is_new] = lineage.try_emplace(next, last);
    at->second = std::max(at->second, last);
    if (!is_new) continue;
    for (const uint64_t parent : history->parents) open.emplace_back(parent, history->first - 1);
  }
  return lineage;
}

bool Histories::IsCurrent(uint64_t id) const {
  const History* takeover = nullptr;
  for (const auto& [other, history] : all_) {
    if (history.is_takeover && (takeover == nullptr || history.first > takeover->first))
      takeover = &history;
  }
  return all_.contains(id) && (takeover == nullptr || LineageOf(id).contains(takeover->id));
}

// A history that has gone on beside its child is that of another cluster. One that has stored
// nothing is an end only if there is no other.
std::vector<const History*> Histories::CurrentEnds() const {
  std::vector<const History*> current;
  for (const auto& [id, history] : all_) {
    if (IsCurrent(id)) current.push_back(&history);
  }
  SortNewestFirst(current);
  std::vector<const History*> ends = current;
  std::erase_if(ends, [](const History* each) { return each->tip.newest == 0; });
  for (const History* const child : std::vector(ends)) {
    const Lineage lineage = LineageOf(child->id);
    std::erase_if(ends, [&](const History* each) {
      return each != child && lineage.contains(each->id) && lineage.at(each->id) >= each->last();
    });
  }
  if (ends.empty() && !current.empty()) ends.push_back(current.front());
  return ends;
}

// A copy has the histories of its original among its own, and must not follow them further. But
// while a cluster upgrades, a writer of release 0.4 goes on with the flat history.
std::vector<const History*> Histories::OwnEnds(std::span<const uint64_t> own) const {
  std::vector<const History*> ends;
  for (const uint64_t id : own) {
    if (const History* const history = Find(id)) ends.push_back(history);
  }
  for (const History* const child : std::vector(ends)) {
    const Lineage lineage = LineageOf(child->id);
    std::erase_if(ends, [&](const History* each) {
      return each != child && lineage.contains(each->id) &&
             (!each->is_flat || lineage.at(each->id) >= each->last());
    });
  }
  SortNewestFirst(ends);
  return ends;
}

}  // namespace cartwheel::server
