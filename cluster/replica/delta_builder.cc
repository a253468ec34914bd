#include "cluster/replica/delta_builder.h"

#include <vector>

#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster {
namespace {

// Overwrites `changed` with what the write has put into the record or page.
void PutChanged(const DeltaBuilder::Part& part, Container& changed) {
  const Container& own = part.after;
  const ElementsChange& change = part.change;
  changed.context = own.context;
  changed.decision = own.decision;
  changed.elements.assign(part.puts.begin(), part.puts.end());
  PutInOrder(changed.elements);
  changed.element_counters.clear();
  const auto send_counter = [&](std::string_view name) {
    if (const auto* const counted = FindCounter(own.element_counters, change.type, name))
      MakeCounter(changed.element_counters, change.type, name).counter = counted->counter;
  };
  for (const std::string_view name : change.reset) send_counter(name);
  for (const ElementsChange::Added& added : change.added) send_counter(added.name);
}

}  // namespace

void DeltaBuilder::AppendOfRecord(const Part& part, std::string& out) {
  PutChanged(part, record_);
  const auto& dropped = part.change.dropped;
  AppendDeltaInPlace(
      record_, {.digest = part.digest, .dropped = DotList(dropped.begin(), dropped.end())}, out);
}

void DeltaBuilder::AddPage(PageRange range, const Part& part, std::span<const ItemPlace> cuts) {
  if (!root_.paging) root_.paging.emplace();
  std::vector<Page>& pages = root_.paging->pages;
  pages.resize(++pages_);
  pages.back().range = range;
  PutChanged(part, pages.back().container);
  delta_.of_more_pages.resize(pages_ - 1);
  Delta& delta = pages_ == 1 ? delta_ : delta_.of_more_pages.back();
  delta.digest = part.digest;
  delta.dropped.assign(part.change.dropped.begin(), part.change.dropped.end());
  delta.cuts.assign(cuts.begin(), cuts.end());
}

void DeltaBuilder::AppendOfPages(std::string& out) const {
  AppendDeltaInPlace(root_, delta_, out);
}

}  // namespace cartwheel::cluster
