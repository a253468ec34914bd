#include "server/features/transfer/import.h"

#include <algorithm>
#include <utility>

namespace cartwheel::server {

Loader& Import::AddLoader(Loader::Source source) {
  return writers_
      .emplace_back(Loader(source, databases_, tally_), dialer_.Dial(SourceAddress::Self("import")))
      .loader;
}

void Import::TakeReplies(int64_t now_ms, Loader::Target target,
                         cluster::LargeCollectionCache& large) {
  for (auto& [loader, link] : writers_) {
    loader.SetTarget(target, large);
    loader.queue().OnReplies(std::exchange(link->input, {}), now_ms);
    if (link->end) loader.queue().Fail(*link->end);
  }
}

void Import::SendRequests(int64_t now_us) {
  for (auto& [loader, link] : writers_) link->output += loader.queue().TakeRequests(now_us);
}

std::string Import::Failure() const {
  for (const Writer& each : writers_) {
    if (!each.loader.queue().error().empty()) return each.loader.queue().error();
  }
  return "";
}

size_t Import::CountUncertainKeys() const {
  size_t keys = 0;
  for (const Writer& each : writers_) keys += each.loader.queue().uncertain_keys();
  return keys;
}

bool Import::AreIdleBut(const Loader& loader) const {
  return std::ranges::all_of(writers_, [&loader](const Writer& each) {
    return &each.loader == &loader || each.loader.queue().is_idle();
  });
}

}  // namespace cartwheel::server
