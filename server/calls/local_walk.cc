#include "server/calls/local_walk.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "server/ops/encodings.h"

namespace cartwheel::server {
namespace {

cluster::Replica::Shown ValueOf(const cluster::KeyRef& ref, cluster::Replica& replica,
                                KeyView* view, Now now) {
  if (view == nullptr) return replica.Read(ref, now.unix_ms());
  cluster::Loaded loaded;
  KeyView::Found found;
  return view->Load(ref, now.unix_ms(), loaded, cluster::Items::kMayStayPacked, found);
}

// Returns the reply of TYPE for each key. A walk on a single replica never asks for EXISTS or DEL,
// so `ask.command` need not be checked.
std::vector<Reply> TypesOf(const KeyspaceWalk::Ask& ask, cluster::Replica& replica, KeyView* view,
                           Now now) {
  std::vector<Reply> replies;
  for (const auto& [key, agreed] : ask.keys) {
    const auto value = ValueOf({ask.database, key}, replica, view, now);
    resp::ReplyWriter(replies.emplace_back().bytes, resp::Protocol::kResp2)
        .SimpleString(value && *value ? NameOf((*value)->type) : "none");
  }
  return replies;
}

// Corrects `page` by the script's changes in `view`: adds the keys that the script has created, and
// removes the keys that it has deleted.
void ShowChanges(const KeyspaceWalk::List& list, cluster::Replica& replica, KeyView& view, Now now,
                 KeyspaceWalk::Page& page) {
  for (const cluster::KeyRef& ref : view.keys()) {
    if (ref.database != list.database) continue;
    const auto stored = replica.Read(ref, now.unix_ms());
    const bool was_there = !stored || *stored;
    const auto value = ValueOf(ref, replica, &view, now);
    const bool is_there = !value || *value;
    if (is_there != was_there) page.ShowUnwritten(list, ref.key, is_there);
  }
}

KeyspaceWalk::Page ListHere(const KeyspaceWalk::List& list, cluster::Replica& replica, Now now) {
  KeyspaceWalk::Page page{
      .keys = {}, .next = list.until, .database_keys = replica.counts(list.database).keys};
  if (list.count == 0) return page;
  cluster::KeyPage listed =
      replica.List(list.database, list.from, list.until, list.count, now.unix_ms());
  page.next = listed.next;
  for (std::string& key : listed.keys) page.keys.push_back({.key = std::move(key), .agreed = true});
  return page;
}

}  // namespace

std::optional<Reply> WalkHere(KeyspaceWalk walk, cluster::Replica& replica, KeyView* view,
                              bool in_cluster, Now now, const MayShowPlaces& may_show) {
  KeyspaceWalk::Step step = walk.Begin(false);
  while (!std::holds_alternative<KeyspaceWalk::Done>(step)) {
    if (const auto* flush = std::get_if<KeyspaceWalk::DeleteAll>(&step)) {
      flush->database ? replica.Flush(*flush->database) : replica.FlushAll();
      step = walk.Deleted();
    } else if (const auto* ask = std::get_if<KeyspaceWalk::Ask>(&step)) {
      step = walk.Answered(TypesOf(*ask, replica, view, now));
    } else {
      const auto& list = std::get<KeyspaceWalk::List>(step);
      KeyspaceWalk::Page page = ListHere(list, replica, now);
      if (may_show && !may_show(list.from, page.next)) return std::nullopt;
      if (in_cluster && list.count == 0)
        page.database_keys -= replica.reaper().CountExpired(list.database, now.unix_ms());
      if (view != nullptr) ShowChanges(list, replica, *view, now, page);
      step = walk.Listed(std::move(page));
    }
  }
  return std::move(std::get<KeyspaceWalk::Done>(step).reply);
}

}  // namespace cartwheel::server
