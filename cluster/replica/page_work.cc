#include "cluster/replica/page_work.h"

#include <algorithm>
#include <utility>

namespace cartwheel::cluster {
namespace {

Survey& SurveyFor(LargeCollection& large, Needs needs) {
  return needs == Needs::kOrder     ? large.order_survey
         : needs == Needs::kPending ? large.pending_survey
                                    : large.digest_survey;
}

}  // namespace

// Commands look for holds only in a store that may have pages.
PageWork::Hold::Hold(PageWork& work, const KeyRef& ref)
    : work_(work), held_(work.held_.emplace(work.StoreKeyOf(ref), false)) {
  work.pages_.ExpectAny();
}

PageWork::Hold::~Hold() {
  work_.held_.erase(held_);
  work_.has_progress_ |= std::exchange(work_.is_hold_awaited_, false);
}

void PageWork::CancelHolds(const std::function<bool(const KeyRef&)>& is_chosen) {
  for (auto& [store_key, is_cancelled] : held_) {
    const StoreKeyParts parts = *DecodeStoreKey(store_key);
    is_cancelled = is_cancelled || is_chosen({parts.database, parts.key});
  }
}

const std::string& PageWork::StoreKeyOf(const KeyRef& ref) {
  EncodeStoreKey(ref, key_);
  return key_;
}

bool PageWork::Prepare(const KeyRef& ref, Needs needs) {
  if (IsSwept(ref)) {
    awaited_sweeps_.insert(key_);
    return false;
  }
  if (IsHeld(ref)) {
    is_hold_awaited_ = true;
    return false;
  }
  LargeCollection* const large = needs == Needs::kNothing ? nullptr : pages_.Find(ref);
  return large == nullptr || !large->Uses(needs) || Begin(*large, needs);
}

bool PageWork::Begin(LargeCollection& large, Needs needs) {
  if (SurveyFor(large, needs).state != Survey::State::kUnderWay && Advance(large, needs))
    return true;
  surveys_.emplace(large.store_key, needs);
  return false;
}

void PageWork::FinishSweep(const KeyRef& ref) {
  while (IsSwept(ref)) pages_.Sweep(key_);
}

bool PageWork::Finish(LargeCollection& large, Needs needs) {
  while (!Advance(large, needs)) {
  }
  return SurveyFor(large, needs).state == Survey::State::kDone;
}

// Runs one slice of the survey for `needs`. Returns true if the survey is done or has failed.
bool PageWork::Advance(LargeCollection& large, Needs needs) {
  Survey& survey = SurveyFor(large, needs);
  if (survey.state > Survey::State::kUnderWay) return true;
  survey.state = Survey::State::kUnderWay;
  pages_.open().NoteChange(large);
  const StoredRecord none;
  StoredRecord page;
  for (size_t left = pages_.slice(); left > 0 && survey.state == Survey::State::kUnderWay; --left) {
    const bool is_past = needs == Needs::kPending && survey.next > PlacesOfPending().last;
    const PageDirectory::Entry* const next = is_past ? nullptr : large.directory.From(survey.next);
    survey.Pass(next == nullptr ? PageRange{} : next->range);
    if (next == nullptr || next->items == 0) continue;
    pages_.LoadShown(large, next->range, page);
    pages_.records().Unpack(page);
    if (page.state != StoredRecord::State::kSound) survey.state = Survey::State::kFailed;
    if (page.state == StoredRecord::State::kAbsent) pages_.Distrust(large);
    if (needs == Needs::kDigest) {
      large.digest ^= DigestOfLive(page.container);
    } else if (needs == Needs::kPending) {
      Reindex(none, page, large.pending);
    } else if (TypeAt(next->range.first) == Type::kSortedSet) {
      Reindex(none, page, large.order);
    }
  }
  return survey.state != Survey::State::kUnderWay;
}

bool PageWork::has_work() const {
  return has_progress_ || pages_.has_sweeps() || !surveys_.empty() || !awaited_sweeps_.empty() ||
         pages_.open().has_garbage() || NextDrafted() != nullptr;
}

// Returns the store key of a root that may have drafts and has no Hold, so that no command is still
// writing to it. Returns nullptr if there is no such root.
const std::string* PageWork::NextDrafted() const {
  const auto& drafted = pages_.drafted();
  const auto next =
      std::ranges::find_if(drafted, [this](const auto& key) { return !held_.contains(key); });
  return next == drafted.end() ? nullptr : &*next;
}

// Each call advances one survey and one sweep: the survey of the collection with the fewest pages,
// and preferably a sweep that a command waits for.
void PageWork::Work() {
  pages_.open().FreeSome();
  if (const std::string* const drafted = NextDrafted()) {
    const std::string store_key = *drafted;
    pages_.ForgetDrafted(store_key);
    LargeCollection* const large = pages_.Find(store_key);
    if (large != nullptr && pages_.records().ownership().alone) pages_.DropAbandonedDrafts(*large);
  }
  has_progress_ |=
      std::erase_if(awaited_sweeps_, [this](const auto& key) { return !pages_.IsSwept(key); }) > 0;
  if (pages_.has_sweeps())
    awaited_sweeps_.empty() ? pages_.SweepAny() : pages_.Sweep(*awaited_sweeps_.begin());
  const auto next = std::ranges::min_element(surveys_, {}, [this](const auto& survey) {
    const LargeCollection* const large = pages_.open().Find(survey.first);
    return large == nullptr ? 0 : large->directory.pages();
  });
  if (next == surveys_.end()) return;
  LargeCollection* const large = pages_.open().Find(next->first);
  if (large != nullptr && !pages_.IsSwept(next->first) && !Advance(*large, next->second)) return;
  surveys_.erase(next);
  has_progress_ = true;
}

bool PageWork::TakeProgress() {
  return std::exchange(has_progress_, false);
}

}  // namespace cartwheel::cluster
