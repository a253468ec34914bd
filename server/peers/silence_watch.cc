#include "server/peers/silence_watch.h"

namespace cartwheel::server {

std::vector<SilenceWatch::Line> SilenceWatch::Observe(
    const std::map<cluster::NodeId, bool>& answers, int64_t now_us) {
  std::vector<Line> lines;
  std::erase_if(silent_, [&](const auto& entry) { return !answers.contains(entry.first); });
  for (const auto& [node, answers_now] : answers) {
    const auto found = silent_.find(node);
    if (answers_now) {
      if (found == silent_.end()) continue;
      if (found->second.told) {
        lines.push_back({node, false, "answers again"});
      }
      silent_.erase(found);
      continue;
    }
    Silent& silent = found == silent_.end() ? silent_[node] = {.since_us = now_us} : found->second;
    if (silent.told || now_us - silent.since_us < kPatienceUs) continue;
    silent.told = true;
    lines.push_back({node, true,
                     "does not answer, though its connections stand: the process stands still, or "
                     "the network loses what is sent. Others take its place until it is back"});
  }
  return lines;
}

}  // namespace cartwheel::server
