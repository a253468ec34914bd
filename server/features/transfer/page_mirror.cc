#include "server/features/transfer/page_mirror.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "storage/keyed_hash.h"

namespace cartwheel::server {
namespace {

uint64_t DigestOfItem(const cluster::Item& item) {
  const uint64_t numbers[] = {std::bit_cast<uint64_t>(item.score),
                              static_cast<uint64_t>(item.expire_at)};
  return storage::KeyedHash(item.value) ^
         std::rotl(storage::KeyedHash({reinterpret_cast<const char*>(numbers), sizeof(numbers)}),
                   1);
}

}  // namespace

std::optional<std::vector<ChangedRun>> PageMirror::Follow(const cluster::PageDirectory& directory,
                                                          cluster::PagedCollection& items) {
  const bool tells = IsMostlyUnchanged(directory);
  std::vector<ChangedRun> runs;
  uint64_t rank = 0;
  bool is_in_run = false;
  const auto run = [&]() -> ChangedRun* {
    if (!tells) return nullptr;
    if (!std::exchange(is_in_run, true)) runs.push_back({.rank = rank});
    return &runs.back();
  };
  std::vector<Page> before = std::exchange(pages_, {});
  pages_.reserve(directory.pages());
  auto old = before.begin();
  for (const auto* entry = directory.From(cluster::kFirstPlace); entry != nullptr;
       entry = directory.Behind(entry->range)) {
    for (; old != before.end() && old->range.first <= entry->range.last && !old->Is(*entry); ++old)
      Drop(*old, run());
    const bool is_unchanged = old != before.end() && old->Is(*entry);
    if (is_unchanged && entry->items > 0) is_in_run = false;
    pages_.push_back(is_unchanged ? std::move(*old++) : Read(*entry, rank, items, run()));
    rank += entry->items;
  }
  for (; old != before.end(); ++old) Drop(*old, run());
  count_ = rank;
  return tells ? std::optional(std::move(runs)) : std::nullopt;
}

bool PageMirror::IsMostlyUnchanged(const cluster::PageDirectory& directory) const {
  uint64_t unchanged = 0;
  for (const Page& page : pages_) {
    const auto* const entry = directory.From(page.range.first);
    if (entry != nullptr && page.Is(*entry)) unchanged += page.count;
  }
  return 2 * unchanged >= std::max(count_, directory.items());
}

void PageMirror::Drop(const Page& page, ChangedRun* run) {
  item_bytes_ -= page.items.size();
  for (cluster::ByteReader in(page.items); run != nullptr && !in.empty();) {
    const uint64_t digest = in.U64();
    run->before.push_back({std::string(in.Bytes()), digest});
  }
}

PageMirror::Page PageMirror::Read(const cluster::PageDirectory::Entry& entry, uint64_t rank,
                                  cluster::PagedCollection& items, ChangedRun* run) {
  Page page{.range = entry.range, .stamp = entry.stamp, .count = entry.items};
  items.WalkPages(rank, entry.items, [&](const cluster::Item& item) {
    const uint64_t digest = DigestOfItem(item);
    cluster::ByteWriter(page.items).U64(digest).Bytes(item.name);
    if (run == nullptr) return;
    run->after.push_back(
        {{std::string(item.name), digest}, std::string(item.value), item.score, item.expire_at});
  });
  page.items.shrink_to_fit();
  item_bytes_ += page.items.size();
  return page;
}

}  // namespace cartwheel::server
