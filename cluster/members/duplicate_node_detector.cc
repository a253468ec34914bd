#include "cluster/members/duplicate_node_detector.h"

#include "storage/mutation.h"

namespace cartwheel::cluster {

void DuplicateNodeDetector::SetLinked(bool linked, int64_t now_us) {
  if (!linked) {
    linked_since_us_.reset();
  } else if (!linked_since_us_) {
    linked_since_us_ = now_us;
  }
}

void DuplicateNodeDetector::Hear(NodeId member, std::optional<int64_t> linked_us, int64_t now_us) {
  std::erase_if(told_us_, [&](const auto& told) { return now_us - told.second >= kForgottenUs; });
  const bool is_first =
      linked_since_us_ && linked_us && now_us - *linked_since_us_ > *linked_us + kClearlyUs;
  if (!linked_us || is_first || IsPlanted(Mutation::kLetsTwinsIn)) {
    told_us_.erase(member);
  } else {
    told_us_[member] = now_us;
  }
}

}  // namespace cartwheel::cluster
