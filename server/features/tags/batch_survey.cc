#include "server/features/tags/batch_survey.h"

#include <algorithm>
#include <set>
#include <string_view>

namespace cartwheel::server {

std::string BatchSurvey::WhyNotAll(const cluster::Topology& topology) const {
  if (!topology.moves.empty() || !topology.former_home.empty()) return "partitions are moving";
  std::string why;
  for (const cluster::TopologyMember& member : topology.members) {
    const std::string subject = "the member at " + Text(member.address) + ' ';
    const auto answer = answers.find(member.node);
    if (answer == answers.end()) return subject + "does not answer, or has a long command";
    if (!answer->second.obstacle.empty()) why = subject + answer->second.obstacle;
  }
  return why;
}

bool BatchSurvey::HasMajorities(const cluster::Ring& ring) const {
  const cluster::TeamTable& teams = ring.has_regions() ? ring.home_region().teams : ring.teams();
  return std::ranges::all_of(teams.all(), [&](const cluster::Team& team) {
    size_t alive = 0;
    size_t heard = 0;
    for (const cluster::NodeId owner : team.owners) {
      alive += ring.IsGone(owner) ? 0 : 1;
      heard += answers.contains(owner) && answers.at(owner).obstacle.empty() ? 1 : 0;
    }
    return heard >= std::min(cluster::MajorityOf(team.owners.size()), alive);
  });
}

uint8_t BatchSurvey::RegionsHeard(const cluster::Topology& topology) const {
  std::set<std::string_view> regions;
  for (const cluster::TopologyMember& member : topology.members) {
    if (member.weight > 0 && !member.gone && answers.contains(member.node))
      regions.insert(member.region);
  }
  return static_cast<uint8_t>(regions.size());
}

bool BatchSurvey::AreOwnersEqual(const cluster::Topology& topology) const {
  const KeyMap<bool> may_move = Keys();
  std::map<std::pair<StoredKey, std::string_view>, std::vector<cluster::NodeId>> by_state;
  for (const auto& [node, answer] : answers) {
    for (const cluster::TellBatch::Key& key : answer.keys)
      by_state[{{key.database, key.old_name}, key.state}].push_back(node);
  }
  return std::ranges::all_of(by_state, [&](const auto& each) {
    const StoredKey& key = each.first.first;
    return !may_move.at(key) ||
           std::ranges::is_permutation(each.second,
                                       RowOf(topology.owners, cluster::PartitionOfKey(key.second)));
  });
}

bool BatchSurvey::HasSameKeys(const BatchSurvey& other) const {
  return std::ranges::equal(answers, other.answers, [](const auto& one, const auto& another) {
    return one.first == another.first && one.second.keys == another.second.keys;
  });
}

KeyMap<bool> BatchSurvey::Keys() const {
  KeyMap<bool> keys;
  for (const auto& [node, answer] : answers) {
    for (const cluster::TellBatch::Key& key : answer.keys)
      keys.try_emplace({key.database, key.old_name}, true).first->second &= key.may_move;
  }
  return keys;
}

cluster::ScanPlace BatchSurvey::EarliestEnd() const {
  cluster::ScanPlace until = cluster::kEndPlace;
  for (const auto& [node, answer] : answers) until = std::min(until, answer.until);
  return until;
}

cluster::Term BatchSurvey::LargestTerm() const {
  cluster::Term term = cluster::kNoTerm;
  for (const auto& [node, answer] : answers) term = std::max(term, answer.term);
  return term;
}

}  // namespace cartwheel::server
