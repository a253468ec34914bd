#include "server/blocks/spanning/sibling_export.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/record/eras.h"
#include "cluster/record/siblings.h"
#include "cluster/wire/change_codec.h"
#include "storage/check.h"

namespace cartwheel::server {

void AddHiddenVersions(const cluster::Container& record, int64_t now_ms,
                       std::vector<cluster::Change>& changes) {
  std::string text;
  const std::vector<cluster::Version> siblings = cluster::SiblingsOf(record, now_ms, text);
  for (size_t i = 1; i < siblings.size(); ++i) {
    const cluster::Version& hidden = siblings[i];
    std::string bytes(hidden.bytes);
    changes.push_back(cluster::Change::Sibling(
        hidden.is_sparse
            ? cluster::Change::PutSparse(std::move(bytes), hidden.expire_at)
            : cluster::Change::PutOwned(std::move(bytes), hidden.expire_at, hidden.type),
        hidden.hlc));
  }
}

namespace {

// Adds the hidden versions of items to a copy that has the shown ones.
class HiddenItems {
 public:
  HiddenItems(cluster::ElementsChange& copy, int64_t now_ms) : copy_(copy), now_ms_(now_ms) {}

  // `items` is the record of a small collection, or a page.
  void AddFrom(const cluster::Container& items) {
    if (!items.has_siblings) return;
    std::vector<cluster::Element> live;
    for (const cluster::Element& each : items.elements) {
      if (each.type == copy_.type && !cluster::IsExpired(each.expire_at, now_ms_))
        live.push_back(each);
    }
    std::ranges::sort(live, std::greater(), [](const cluster::Element& each) {
      return std::tuple(each.name, each.hlc, each.dot);
    });
    for (size_t i = 1; i < live.size(); ++i) {
      if (live[i].name == live[i - 1].name) Add(live[i]);
    }
  }

 private:
  // The fields of a hash have been numbered anew. A score is the version's own.
  void Add(const cluster::Element& hidden) {
    if (orders_.empty()) {
      for (const auto& put : copy_.puts) orders_.emplace(put.name, put.order);
    }
    const auto shown = orders_.find(hidden.name);
    if (shown == orders_.end()) return;
    copy_.has_siblings = true;
    copy_.puts.push_back(
        {.order = copy_.type == cluster::Type::kSortedSet ? hidden.order : shown->second,
         .name = shown->first,
         .value = copy_.OwnCopy(hidden.value),
         .expire_at = hidden.expire_at,
         .time = hidden.hlc});
  }

  cluster::ElementsChange& copy_;
  int64_t now_ms_;
  std::map<std::string_view, cluster::ItemOrder> orders_;
};

}  // namespace

// No command shows the siblings of a member of a set, or of an item of a list.
void AddHiddenItems(const cluster::Container& items, int64_t now_ms,
                    cluster::ElementsChange& copy) {
  if (cluster::HasTimedItems(copy.type)) HiddenItems(copy, now_ms).AddFrom(items);
}

void AddSiblings(cluster::Replica& replica, const cluster::KeyRef& ref, int64_t now_ms,
                 std::string& changes) {
  cluster::Loaded loaded;
  if (changes.empty() || !replica.Load(ref, now_ms, loaded, cluster::Items::kUnpacked)) return;
  auto decoded = cluster::DecodeChanges(changes);
  storage::Check(decoded && decoded->size() == 1, "one change builds the value of a key");
  const cluster::Container& record = loaded.container();
  if (decoded->front().kind() != cluster::Change::Kind::kElements) {
    AddHiddenVersions(record, now_ms, *decoded);
  } else if (cluster::HasTimedItems(decoded->front().elements().type)) {
    HiddenItems hidden(decoded->front().elements(), now_ms);
    hidden.AddFrom(cluster::HasMarks(record) ? cluster::AsShown(record) : record);
    const cluster::LargeCollection* const large = replica.LargeOf(loaded);
    cluster::StoredRecord page;
    for (const auto* entry = large == nullptr ? nullptr
                                              : large->directory.From(cluster::kFirstPlace);
         entry != nullptr; entry = large->directory.Behind(entry->range)) {
      replica.pages().Load(*large, entry->range, page);
      hidden.AddFrom(page.container);
    }
  }
  changes = cluster::EncodeChanges(*decoded);
}

}  // namespace cartwheel::server
