#include "cluster/record/elements_change.h"

#include <algorithm>

namespace cartwheel::cluster {

void ElementsChange::OwnAll() {
  const auto for_each_text = [this](const auto& each) {
    for (Put& put : puts) {
      each(put.name);
      each(put.value);
    }
    for (Added& increment : added) each(increment.name);
    for (std::string_view& name : reset) each(name);
  };
  size_t bytes = 0;
  for_each_text([&bytes](std::string_view text) { bytes += text.size(); });
  if (bytes == 0) return;
  std::string& all = owned_.emplace_front();
  all.reserve(bytes);
  for_each_text([&all](std::string_view& text) {
    text = std::string_view(all.append(text)).substr(all.size() - text.size());
  });
}

void ElementsChange::Follow(ElementsChange next) {
  found_at.reset();
  for (size_t i = 0; i < next.dropped.size(); ++i) {
    const Dot dot = next.dropped[i];
    if (dot.actor != ActorId{}) {
      Drop(dot, next.dropped_at[i]);
      continue;
    }
    const auto put = std::ranges::lower_bound(puts, dot.number, {}, &Put::number);
    if (put != puts.end() && put->number == dot.number) puts.erase(put);
  }
  for (const std::string_view name : next.reset) {
    const auto gone = std::ranges::remove(added, name, &Added::name);
    added.erase(gone.begin(), gone.end());
    reset.push_back(name);
  }
  puts.insert(puts.end(), next.puts.begin(), next.puts.end());
  added.insert(added.end(), next.added.begin(), next.added.end());
  owned_.splice_after(owned_.before_begin(), next.owned_);
}

void ElementsChange::Join(const ElementsChange& other) {
  for (size_t i = 0; i < other.dropped.size(); ++i) Drop(other.dropped[i], other.dropped_at[i]);
  for (const Put& put : other.puts) puts.push_back(put);
  for (const Added& each : other.added) added.push_back(each);
  for (const std::string_view name : other.reset) reset.push_back(name);
}

}  // namespace cartwheel::cluster
