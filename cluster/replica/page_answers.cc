#include "cluster/replica/page_answers.h"

#include <algorithm>
#include <utility>

#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

class PageAnswer {
 public:
  PageAnswer(PageStore& pages, const LargeCollection& large, const PagesAsked& asked)
      : pages_(pages), large_(large), asked_(asked) {
    told_.pages.paging.emplace();
  }

  void TellPlaces() {
    std::vector<ItemPlace> places = asked_.places;
    std::ranges::sort(places);
    std::optional<PageRange> last;
    for (const ItemPlace place : places) {
      const PageDirectory::Entry entry = large_.directory.At(place);
      if (std::exchange(last, entry.range) != entry.range && entry.stamp != 0) LookAt(entry);
    }
    told_.is_all = true;
  }

  // Adds the pages that have changed since the cursor. A walk over all pages may need several
  // answers, and pages may change between two of them. So another walk follows for those changes.
  void TellChanged() {
    const PageCursor now = pages_.now();
    PageCursor& cursor = told_.cursor;
    cursor = asked_.cursor.run == now.run ? asked_.cursor : PageCursor{.run = now.run};
    do {
      if (cursor.next == kFirstPlace) cursor.began = now.since;
      if (!Pass(cursor)) return;
      cursor = {.run = now.run, .since = cursor.began};
    } while (cursor.since < now.since);
    if (IsPlanted(Mutation::kSkipsChanges)) cursor.since += 3;
    told_.is_all = true;
  }

  std::expected<PagesTold, Refusal> Take() {
    if (is_damaged_) return std::unexpected(Refusal::kFailed);
    return std::move(told_);
  }

 private:
  // Examines the changed pages from `cursor.next` on. Returns true if it has reached the last page,
  // or false if it stopped earlier because the answer has reached its limit of pages or bytes.
  bool Pass(PageCursor& cursor) {
    if (large_.stamp <= cursor.since) return true;
    while (const auto* const entry = large_.directory.ChangedFrom(cursor.next, cursor.since)) {
      const bool is_enough =
          looked_at_ >= 16 * pages_.slice() || bytes_ >= 4 * pages_.slice() * pages_.page_bytes();
      if (is_enough && !asked_.at_once) return false;
      LookAt(*entry);
      cursor.next = entry->range.last.next();
      if (cursor.next == kFirstPlace) break;
    }
    return true;
  }

  void LookAt(const PageDirectory::Entry& entry) {
    ++looked_at_;
    pages_.Load(large_, entry.range, page_);
    const bool is_known = page_.container.context.IsWithin([this](ActorId actor) {
      const auto base = std::ranges::find(asked_.bases, actor, &Dot::actor);
      return base == asked_.bases.end() ? 0 : base->number;
    });
    if (!is_known) pages_.records().Unpack(page_);
    is_damaged_ = is_damaged_ || page_.state != StoredRecord::State::kSound;
    if (is_known || (entry.items == 0 && IsPlanted(Mutation::kTellsOnlyLivePages))) return;
    bytes_ += page_.bytes;
    page_.container.own_contiguous = false;
    told_.pages.paging->pages.push_back({entry.range, std::move(page_.container)});
  }

  PageStore& pages_;
  const LargeCollection& large_;
  const PagesAsked& asked_;
  PagesTold told_;
  StoredRecord page_;
  size_t looked_at_ = 0;
  size_t bytes_ = 0;
  bool is_damaged_ = false;
};

}  // namespace

DotList BasesOf(const ReceivedDots& received) {
  DotList bases;
  for (const ActorId actor : received.actors()) {
    if (received.BaseOf(actor) > 0) bases.push_back({actor, received.BaseOf(actor)});
  }
  return bases;
}

std::expected<PagesTold, Refusal> TellPages(PageStore& pages, const LargeCollection& large,
                                            const PagesAsked& asked) {
  if (asked.at_once && large.directory.bytes() > kMostBorrowedBytes)
    return std::unexpected(Refusal::kTooLarge);
  PageAnswer answer(pages, large, asked);
  asked.places.empty() ? answer.TellChanged() : answer.TellPlaces();
  return answer.Take();
}

}  // namespace cartwheel::cluster
