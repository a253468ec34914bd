#include "server/peers/script_search.h"

#include <algorithm>

namespace cartwheel::server {
namespace {

constexpr int64_t kAnswersWithinUs = 250'000;
constexpr int64_t kRememberedUs = 1'000'000;
constexpr size_t kMostSearches = 1024;

}  // namespace

ScriptSearch::State ScriptSearch::Look(const std::string& name, cluster::Peers& peers,
                                       int64_t now_us) {
  const auto found = searches_.find(name);
  if (found != searches_.end() && now_us < found->second.until_us() + kRememberedUs)
    return found->second.IsOver(now_us) ? State::kNowhere : State::kAsked;
  Forget(now_us);
  if (searches_.size() >= kMostSearches) return State::kNowhere;
  Question<>& search = searches_[name] = Question(now_us + kAnswersWithinUs);
  for (const cluster::NodeId node : peers.Healthy()) {
    if (peers.SendAnyway(node, cluster::AskScript{.name = name})) search.Await(node);
  }
  return search.IsOver(now_us) ? State::kNowhere : State::kAsked;
}

void ScriptSearch::Forget(int64_t now_us) {
  std::erase_if(searches_, [now_us](const auto& search) {
    return now_us >= search.second.until_us() + kRememberedUs;
  });
}

bool ScriptSearch::On(cluster::NodeId from, const cluster::TellScript& message) {
  const auto found = searches_.find(message.name);
  if (found == searches_.end()) return false;
  if (message.is_known) {
    searches_.erase(found);
    return true;
  }
  return found->second.Take(from) && found->second.awaited().empty();
}

int64_t ScriptSearch::NextDeadline(int64_t now_us) const {
  int64_t next = INT64_MAX;
  for (const auto& [name, search] : searches_) {
    if (!search.IsOver(now_us)) next = std::min(next, search.until_us());
  }
  return next;
}

}  // namespace cartwheel::server
