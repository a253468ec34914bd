#include "server/features/tags/batch_answers.h"

#include <algorithm>
#include <string>

#include "cluster/record/store_key.h"
#include "cluster/replica/key_walk.h"
#include "server/execute/stored_items.h"
#include "server/features/tags/tag_room.h"

namespace cartwheel::server {

std::vector<std::pair<cluster::NodeId, cluster::TellBatch>> BatchAnswers::TakeDue(int64_t now_ms) {
  const cluster::Tagging& tagging = member_.tagging();
  std::vector<std::pair<cluster::NodeId, cluster::TellBatch>> answers;
  for (auto& [from, question] : std::exchange(open_, {})) {
    if (question.ask.epoch < tagging.epoch) continue;
    bool is_due = question.ask.epoch == tagging.epoch;
    if (is_due && tagging.change->step == cluster::Retagging::Step::kPauses) {
      if (!question.mark) question.mark = calls_.MarkCalls();
      is_due = calls_.HaveRun(*question.mark);
    }
    if (is_due) {
      answers.emplace_back(from, Answer(question.ask, now_ms));
    } else {
      open_.emplace(from, question);
    }
  }
  return answers;
}

// A node that is no owner names its tombstones too, which are hints that the owners still lack.
cluster::TellBatch BatchAnswers::Answer(const cluster::AskBatch& ask, int64_t now_ms) {
  cluster::TellBatch answer{.id = ask.id, .obstacle = std::string(FindObstacle())};
  if (answer.obstacle.empty() && !member_.tagging().has_pause())
    answer.obstacle = WhyNoRoom(member_.tagging(), config_, replica_);
  if (!answer.obstacle.empty()) return answer;
  cluster::Promises& promises = replica_.promises();
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    if (replica_.Owns(partition)) promises.Promise(partition, ask.least_term);
    answer.term = std::max(answer.term, promises.promised(partition));
  }
  member_.NoteChange();
  const bool is_paused = member_.tagging().has_pause();
  answer.until = is_paused ? member_.tagging().change->until : cluster::kEndPlace;
  uint64_t bytes = 0;
  cluster::Loaded loaded;
  for (const StoredKey& key : ListOldNames(answer.until)) {
    const cluster::KeyRef ref = RefOf(key);
    const auto shown = replica_.Load(ref, now_ms, loaded, cluster::Items::kMayStayPacked);
    if (shown && !*shown && replica_.Owns(ref)) continue;
    const uint64_t its_bytes = BytesOf(ref);
    const bool may_move = its_bytes <= kLargestKey;
    const auto state = may_move && is_paused ? StateOfKey(replica_, ref, now_ms) : "";
    if (!shown || !state) return {.id = ask.id, .obstacle = "has a damaged key"};
    answer.keys.push_back({key.first, key.second, *state, may_move});
    bytes += its_bytes;
    if (is_paused || (answer.keys.size() < kMostKeys && bytes < kMostBytes)) continue;
    answer.until = cluster::PlaceOfKey(ref.key) + 1;
    break;
  }
  return answer;
}

std::string_view BatchAnswers::FindObstacle() const {
  cluster::Node& node = member_.node();
  for (cluster::Partition partition = 0; partition < cluster::kPartitions; ++partition) {
    if (!replica_.IsComplete(partition) &&
        std::ranges::count(node.ring().OwnersOf(partition), node.self()) > 0)
      return "rebuilds its data";
  }
  if (HasFlush()) return "has an unfinished flush or restore";
  if (HasBlockOnPausedKey()) return "has an unfinished block on a paused key";
  if (member_.tagging().change->step == cluster::Retagging::Step::kMoves) return {};
  if (!node.peers().version().AllSpeak(cluster::kExactProtocol))
    return "waits until all members run release 0.5";
  if (config_.dyn_read_only || node.is_full()) return "takes no writes";
  const auto is_away = [&](const cluster::Member& each) {
    return !node.routing().Serves(each.node);
  };
  return std::ranges::any_of(node.ring().members(), is_away) ? "does not reach all members" : "";
}

// The parcels of a restore have keys with their old names.
bool BatchAnswers::HasFlush() const {
  return replica_.block_records().flushing().any() ||
         std::ranges::any_of(calls_.coordinator().holds().held(), [](const auto& each) {
           return cluster::FlushedBy(each.first.second).any();
         });
}

bool BatchAnswers::HasBlockOnPausedKey() const {
  std::vector<cluster::KeyRef> keys = member_.node().teams().UnappliedKeys();
  for (const auto& [key, holder] : calls_.coordinator().holds().held()) keys.push_back(RefOf(key));
  for (const auto& [name, record] : replica_.block_records().all()) keys.push_back({0, name});
  return std::ranges::any_of(keys, [this](const cluster::KeyRef& ref) {
    const auto record = cluster::BlockRecordName::Decode(ref.key);
    if (record && record->kind == cluster::BlockRecordName::Kind::kOutcome) return false;
    return member_.tagging().IsPaused(record ? record->ref : ref);
  });
}

// Returns the records from the beginning of the batch to `until` that are to get other names, in
// the order of their places. Between batches it lowers `until` so that they are not too many.
std::vector<StoredKey> BatchAnswers::ListOldNames(cluster::ScanPlace& until) {
  const cluster::Tagging& tagging = member_.tagging();
  const cluster::ScanPlace from = tagging.change->from;
  std::multimap<cluster::ScanPlace, StoredKey> found;
  cluster::KeyWalk walk(replica_.records());
  walk.Seek(cluster::StoreKeyPrefix(cluster::SlotAt(from), 0, 0));
  for (size_t records = 0; walk.AtKey() && cluster::PlaceOf(walk.parts().slot, 0) < until;) {
    const cluster::StoreKeyParts& at = walk.parts();
    const cluster::ScanPlace place = cluster::PlaceOf(at.slot, at.hash);
    if (at.page) {
      walk.Seek(cluster::StoreKeyPrefix(at.slot + 1, 0, 0));
    } else if (place < from) {
      walk.Seek(cluster::StoreKeyPrefix(at.slot, at.database, cluster::HashAt(from)));
    } else if (place >= until) {
      walk.Seek(cluster::StoreKeyPrefix(at.slot, at.database + 1, 0));
    } else {
      const cluster::KeyRef ref{at.database, at.key};
      const std::string_view tag = cluster::RuleTagOf(at.key);
      if (tag == tagging.current.TagOf(ref) && tag != tagging.change->next.TagOf(ref))
        found.emplace(place, StoredKey(at.database, at.key));
      if (++records % kMostRecords == 0 && !tagging.has_pause()) until = place + 1;
      walk.Next();
    }
  }
  std::vector<StoredKey> keys;
  for (auto& [place, key] : found) {
    if (place < until) keys.push_back(std::move(key));
  }
  return keys;
}

uint64_t BatchAnswers::BytesOf(const cluster::KeyRef& ref) {
  const cluster::LargeCollection* const large = replica_.pages().Find(ref);
  const uint64_t in_pages = large == nullptr ? 0 : large->directory.bytes();
  return in_pages + ref.key.size() + replica_.RecordBytes(ref);
}

}  // namespace cartwheel::server
