// An import from a running Redis or Valkey: a Shard for each of its primaries, and one Copier.
#pragma once

#include <list>
#include <optional>
#include <string>

#include "server/features/transfer/cutover.h"
#include "server/features/transfer/import.h"
#include "server/features/transfer/shard.h"

namespace cartwheel::server {

class RedisImport final : public Import {
 public:
  // The references outlive it.
  RedisImport(Dialer& dialer, AccessControl& access, SourceOptions options, int databases);

  bool Work(Now now, ImportStatus& status) override;
  // Only in the state kFollowing.
  void BeginCutover(const CutoverOptions& options) { wanted_cutover_ = options; }

 private:
  void FollowMap();
  void AddShard(const Primary& primary, const SlotSet& home);
  bool HasOtherPrimaries() const;
  std::optional<std::string> CutOver(Now now);
  ImportStatus::State StateNow();
  std::string Trouble() const;
  std::string Remark(ImportStatus::State state) const;
  void ShowProgress(Now now, ImportStatus& status);

  AccessControl& access_;
  SourceMap map_;
  Loader& copies_;
  Copier copier_;
  Shard::Shared shared_;
  std::list<Shard> shards_;
  bool has_new_map_ = false;
  bool is_accepted_ = false;  // by all primaries, once
  bool is_loaded_ = false;    // the copies of the snapshots too
  std::optional<CutoverOptions> wanted_cutover_;
  std::string left_out_;  // with the operator's consent
  std::optional<Cutover> cutover_;
};

}  // namespace cartwheel::server
