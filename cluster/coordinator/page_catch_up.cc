#include "cluster/coordinator/page_catch_up.h"

#include <tuple>

#include "cluster/record/shown_dots.h"
#include "cluster/replica/page_answers.h"

namespace cartwheel::cluster {

// Whether it is enough to fetch only the pages of `wanted.places`. A command's result also depends
// on whether the key exists, and on whether the command removes the last item. A few pages show
// neither, so they are enough only if the collection has many more items than they can hold.
bool PageCatchUp::MayAskForPlaces(const LargeCollection* large, const Wanted& wanted) const {
  if (large == nullptr || wanted.places.empty() || store_.pages().IsSwept(large->store_key))
    return false;
  const Type type = TypeAt(wanted.places[0]);
  const size_t slice = store_.pages().slice();
  return large->type == type && wanted.places.size() <= slice &&
         large->directory.ItemsOf(type) > 2 * slice * slice;
}

std::optional<PagesAsked> PageCatchUp::Question(NodeId peer, const KeyRef& ref, Wanted& wanted) {
  if (!wanted.is_paged) return std::nullopt;
  if (!store_.Owns(ref)) return PagesAsked{.at_once = true};
  LargeCollection* const large = store_.pages().Find(ref);
  if (!MayAskForPlaces(large, wanted)) wanted.places.clear();
  return PagesAsked{
      .bases = BasesOf(store_.vnodes().Of(PartitionOfKey(ref.key)).received),
      .places = wanted.places,
      .cursor = large == nullptr || !wanted.places.empty() ? PageCursor{} : large->told[peer]};
}

PageCatchUp::Taken PageCatchUp::Take(NodeId peer, const KeyRef& ref, Wanted& wanted,
                                     const ReadReply& reply, int64_t now_ms) {
  if (!reply.pages) {
    if (!reply.container || !reply.container->paging) return {};
    wanted.is_paged = true;
    return {.next = Next::kAsksAgain};
  }
  const PagesTold& told = *reply.pages;
  if (!store_.Owns(ref))
    return {.next = told.is_all && reply.container ? Next::kCounts : Next::kFailed};
  const bool has_pages = !told.pages.paging->pages.empty();
  const bool merged = reply.container || has_pages;
  if ((reply.container &&
       !store_.merger().MergeCopy(ref, *reply.container, DotsOfVersions(*reply.container), now_ms,
                                  Cause::kRepair)) ||
      (has_pages && !store_.merger().MergeCopy(ref, told.pages, {}, now_ms, Cause::kRepair))) {
    return {Next::kFailed, merged};
  }
  LargeCollection* const large = store_.pages().Find(ref);
  if (told.cursor.run == 0)
    return {MayAskForPlaces(large, wanted) ? Next::kCounts : Next::kAsksAgain, merged};
  if (large == nullptr) return {told.is_all ? Next::kCounts : Next::kFailed, merged};
  PageCursor& known = large->told[peer];
  const bool is_ahead =
      told.cursor.run != known.run ||
      std::tie(told.cursor.since, told.cursor.next) > std::tie(known.since, known.next);
  if (is_ahead) known = told.cursor;
  if (told.is_all) return {Next::kCounts, merged};
  return {is_ahead || known.next == kFirstPlace ? Next::kAsksAgain : Next::kWaits, merged};
}

}  // namespace cartwheel::cluster
