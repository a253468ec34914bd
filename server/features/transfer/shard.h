// Follows one primary of the source, and whichever server takes its place: as its replica, or with
// SCAN and notices where it refuses that.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "server/features/transfer/copier.h"
#include "server/features/transfer/notice_link.h"
#include "server/features/transfer/replica_link.h"
#include "server/features/transfer/source_indexes.h"
#include "server/features/transfer/source_info.h"

namespace cartwheel::server {

class Shard final : Loader::Detour {
 public:
  // What the shards of an import share. All of it outlives them.
  struct Shared {
    Dialer& dialer;
    const SourceMap& map;
    Copier& copier;
    Tally& tally;
    int databases;
  };

  // It replays the slots `home`, and has the keys of others copied. The loader outlives it, and its
  // queue gets a failure.
  Shard(const Shared& shared, Loader& loader, const Primary& primary, const SlotSet& home);
  ~Shard();
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;

  // Without `reads` its changes stand still. Returns true if more can be done at once.
  bool Work(Now now, bool reads);

  // ---- which server it follows

  const Primary& primary() const { return primary_; }
  bool HasOrHad(const std::string& id) const { return members_.contains(id); }
  void Follow(const Primary& primary);
  // Its server is no primary any more, and none has taken its place.
  void Retire() { LoseTrack(home_, /*may_have_new_keys=*/false); }
  // From now on a source that cannot be reached is tried again.
  void BePatient();

  // ---- for the cutover

  // Takes a fresh INFO, and CLUSTER NODES if there is a cluster. Returns why no cutover can follow
  // now, or "". Then is_caught_up() says whether all changes before that INFO are done or dirty.
  std::string AimAt(const SourceInfo& info, std::string_view cluster_nodes);
  bool is_caught_up() const;
  // The source takes no more writes. Has all that is in doubt copied.
  void BeginLastCopies();
  bool is_idle() const;

  // ---- for the status

  bool is_accepted() const { return notices_ ? has_listened_ : replica_->is_accepted(); }
  bool has_snapshot() const { return notices_ ? has_scanned_ : replica_->has_snapshot(); }
  bool scans() const { return notices_.has_value(); }
  std::string_view method() const;
  std::string trouble() const;
  uint64_t keys() const { return info_ ? info_->CountKeys() : 0; }
  uint64_t lag_bytes() const;
  size_t keys_in_doubt() const { return loader_.queue().doubts().size(); }
  uint64_t steps() const { return scanned_; }

 private:
  bool Takes(const StoredKey& key) override;
  void Take(const StoredKey& key) override { shared_.copier.Note(key); }
  void LoseTrack(const SlotSet& slots, bool may_have_new_keys) override;
  bool ReplaysAll() const override;
  void NoteIndexCommand(Args command) override { indexes_.Note(command); }

  void Poll(Now now);
  void OnPolled(const std::vector<FlatReply>& answers);
  void OnInfo(SourceInfo info);
  void ListenAgain();
  void OnFunctions(const FlatReply& dump);
  void VetSnapshot();
  void BeginScanning();
  void Listen(Now now, bool reads);
  bool Scan(Now now);
  void Note(uint64_t database, std::string key);

  Shared shared_;
  Loader& loader_;
  Primary primary_;
  std::set<std::string> members_;  // the ids of its primaries and replicas so far
  const SlotSet home_;
  bool is_patient_ = false;

  SourceClient client_;
  int64_t poll_at_us_ = 0;
  std::optional<SourceInfo> info_;         // nothing is imported before it is known
  std::optional<StillSlots> still_slots_;  // of a single primary of a cluster
  std::set<uint64_t> databases_ = {0};     // that have had keys
  enum class Functions : uint8_t { kCurrent, kWanted, kAsked };
  Functions functions_ = Functions::kCurrent;
  SourceIndexes indexes_{shared_.dialer, client_.address(), loader_.queue(), shared_.tally};

  // One of these two.
  std::optional<ReplicaLink> replica_;
  std::optional<NoticeLink> notices_;
  uint64_t aim_ = 0;  // the replica's offset
  std::optional<KeyScan> scan_;
  uint64_t scanned_ = 0;
  bool has_listened_ = false;
  bool has_scanned_ = false;
};

}  // namespace cartwheel::server
