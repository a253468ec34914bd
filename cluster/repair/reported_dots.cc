#include "cluster/repair/reported_dots.h"

#include <utility>

namespace cartwheel::cluster {

namespace {

// The sum may wrap around, since a closed actor has all numbers. Only differences of it are used.
uint64_t CountOfDots(const ReceivedDots& dots) {
  uint64_t highest = 0;
  for (const ActorId actor : dots.actors()) highest += dots.HighestOf(actor);
  return highest - dots.missing();
}

uint64_t CountOfLacking(const ReceivedDots& reported, const ReceivedDots& here) {
  ReceivedDots both = here;
  both.Join(reported);
  return CountOfDots(both) - CountOfDots(here);
}

}  // namespace

ReportedDots::ReportedDots(std::optional<OwnerWord> word, const ReceivedDots& here)
    : word_(std::move(word)), lacking_(word_ ? CountOfLacking(word_->received, here) : 0) {}

void ReportedDots::BeforeSwap(const ReceivedDots& here) {
  if (Confirmed(here) == nullptr) word_.reset();
}

void ReportedDots::AfterSwap(const ReceivedDots& here) {
  if (word_) lacking_ = CountOfLacking(word_->received, here);
}

void ReportedDots::KeepIfOf(ActorId actor) {
  if (word_ && word_->actor != actor) word_.reset();
}

const ReceivedDots* ReportedDots::Confirmed(const ReceivedDots& here) const {
  return word_ && CountOfLacking(word_->received, here) == lacking_ ? &word_->received : nullptr;
}

}  // namespace cartwheel::cluster
