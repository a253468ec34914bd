#include "cluster/replica/dots_to_adopt.h"

#include <algorithm>

#include "cluster/record/dot_list.h"
#include "cluster/record/pages.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {

void DotsToAdopt::KeepIfOf(ActorId actor) {
  if (dots() != nullptr && report_->word->actor != actor) report_->word.reset();
}

DotsToAdopt DotAdoptionGuard::Watch(Partition partition, std::optional<OwnerWord> word) {
  if (!word) return {};
  DotsToAdopt reported;
  reported.report_ = std::make_unique<Report>();
  reported.report_->partition = partition;
  reported.report_->word = std::move(word);
  if (!IsPlanted(Mutation::kOverlooksLateWrites)) watched_.insert(*reported.report_);
  return reported;
}

void DotAdoptionGuard::NoteWrites(Partition partition, std::span<const Dot> dots,
                                  const ReceivedDots& received) {
  for (auto [at, end] = watched_.equal_range(partition); at != end; ++at) {
    std::optional<OwnerWord>& word = at->word;
    const auto is_late = [&](Dot dot) { return !received.Has(dot) && word->received.Has(dot); };
    if (word && std::ranges::any_of(dots, is_late)) word.reset();
  }
}

void DotAdoptionGuard::NoteMerge(Partition partition, const Container& theirs,
                                 const Container& here, const ReceivedDots& received) {
  if (!Watches(partition)) return;
  DotList news;
  const auto note = [&](Dot dot) {
    if (!here.context.Covers(dot)) news.push_back(dot);
  };
  for (const Version& version : theirs.versions) note(version.dot);
  for (const Counter::Entry& entry : theirs.counter.entries()) {
    if (entry.IsLive()) note(entry.last());
  }
  for (const Dot dot : LiveDotsOfItems(theirs)) note(dot);
  NoteWrites(partition, news, received);
}

}  // namespace cartwheel::cluster
