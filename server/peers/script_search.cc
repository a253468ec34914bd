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
  if (found != searches_.end() && now_us < found->second.until_us + kRememberedUs) {
    const Search& search = found->second;
    return search.awaited.empty() || now_us >= search.until_us ? State::kNowhere : State::kAsked;
  }
  Forget(now_us);
  if (searches_.size() >= kMostSearches) return State::kNowhere;
  Search search{.until_us = now_us + kAnswersWithinUs, .awaited = {}};
  for (const cluster::NodeId node : peers.Healthy()) {
    if (peers.SendAnyway(node, cluster::AskScript{.name = name})) search.awaited.insert(node);
  }
  const bool asks = !search.awaited.empty();
  searches_.insert_or_assign(name, std::move(search));
  return asks ? State::kAsked : State::kNowhere;
}

void ScriptSearch::Forget(int64_t now_us) {
  std::erase_if(searches_, [now_us](const auto& search) {
    return now_us >= search.second.until_us + kRememberedUs;
  });
}

bool ScriptSearch::On(cluster::NodeId from, const cluster::TellScript& message) {
  const auto found = searches_.find(message.name);
  if (found == searches_.end()) return false;
  if (message.is_known) {
    searches_.erase(found);
    return true;
  }
  return found->second.awaited.erase(from) > 0 && found->second.awaited.empty();
}

int64_t ScriptSearch::NextDeadline(int64_t now_us) const {
  int64_t next = INT64_MAX;
  for (const auto& [name, search] : searches_) {
    if (!search.awaited.empty() && search.until_us > now_us) next = std::min(next, search.until_us);
  }
  return next;
}

}  // namespace cartwheel::server
