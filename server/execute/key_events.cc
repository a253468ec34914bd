#include "server/execute/key_events.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "server/client/key_map.h"

namespace cartwheel::server {
namespace {

// Redis deletes the old key first, so it calls the key new even where there was one.
bool MakesKeyAnew(Event event) {
  constexpr std::string_view kNames[] = {"rename_to", "copy_to", "restore"};
  return std::ranges::count(kNames, event.name) > 0;
}

bool ReplacesValue(Event event) {
  return event == kSetEvent || event.name.ends_with("store") || MakesKeyAnew(event);
}

bool HasMoved(Event event) {
  return event == kRenameFromEvent || event == kMoveFromEvent;
}

cluster::Type TypeAfter(const cluster::Change& change, cluster::Type before) {
  using enum cluster::Change::Kind;
  return change.kind() == kElements ? cluster::ShownType(change.elements().type)
         : change.kind() == kPut    ? change.type()
                                    : before;
}

}  // namespace

void AppendNotices(const ToldOperation& told, uint32_t wanted, Notices& notices) {
  const auto add = [&](Event event, size_t key) {
    if ((wanted & event.of) != 0)
      notices.push_back({event, told.keys[key].database, std::string(told.keys[key].key)});
  };
  const auto goes = [&](size_t key) {
    return told.changes[key].kind() == cluster::Change::Kind::kDelete;
  };
  constexpr size_t kNone = SIZE_MAX;
  std::vector<size_t> last_event(told.changes.size(), kNone);
  for (size_t i = 0; i < told.events.size(); ++i) last_event[told.events[i].key] = i;
  std::set<cluster::KeyRef, KeyBefore> met;
  const auto add_if_new = [&](const OpEvent& each) {
    const bool is_first = met.insert(told.keys[each.key]).second;
    if (is_first && !goes(each.key) && (!told.before[each.key] || MakesKeyAnew(each.event)))
      add({kNewKeyEvents, "new"}, each.key);
  };
  for (size_t i = 0; i < told.events.size(); ++i) {
    const auto [event, key] = told.events[i];
    const std::optional<cluster::Type> before = told.before[key];
    add_if_new(told.events[HasMoved(event) ? i + 1 : i]);  // the destination comes first
    if (before && !goes(key) && ReplacesValue(event)) {
      add({kOverwrittenEvents, "overwritten"}, key);
      if (TypeAfter(told.changes[key], *before) != *before)
        add({kTypeChangedEvents, "type_changed"}, key);
    }
    add(event, key);
    if (last_event[key] == i && before && goes(key) && !HasMoved(event)) add(kDelEvent, key);
  }
  for (size_t key = 0; key < told.changes.size(); ++key) {
    if (last_event[key] == kNone && told.before[key] && goes(key)) add(kDelEvent, key);
  }
}

}  // namespace cartwheel::server
