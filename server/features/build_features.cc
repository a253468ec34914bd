#include "server/features/build_features.h"

#include "server/blocks/spanning/spanning_blocks.h"
#include "server/features/backup/backups.h"
#include "server/features/job/jobs.h"
#include "server/features/key_news/key_news.h"
#include "server/features/moment/moments.h"
#include "server/features/options/option_changes.h"
#include "server/features/options/shared_options.h"
#include "server/features/oversight/oversight.h"
#include "server/features/search/search.h"
#include "server/features/sentinel/sentinel.h"
#include "server/features/tags/tag_work.h"
#include "server/features/transfer/saves.h"
#include "server/features/transfer/transfers.h"

namespace cartwheel::server {
namespace {

// Returns nullptr unless the members can change.
std::unique_ptr<TagWork> NewTagWork(const CoreParts& core) {
  if (core.member.driver() == nullptr) return nullptr;
  const TagWork::Parts parts{core.config,
                             core.member,
                             core.replica,
                             *core.cluster_calls,
                             core.spanning->calls(),
                             core.spanning->samples()};
  return std::make_unique<TagWork>(parts, core.options.seed);
}

class AllFeatures final : public Features {
 public:
  AllFeatures(Server& server, const CoreParts& core, Now now)
      : agreement_(core.config, core.member, core.space),
        option_changes_(core.config, core.replica, core.member, core.access, core.tls, core.space,
                        agreement_),
        shared_options_(core.config, core.replica.engine(), core.member, option_changes_, now),
        key_news_(core.config, core.member, core.clients, core.subscribers, core.replica.feed()),
        search_(server, core),
        sentinel_(core.config, core.member, core.clients),
        tags_(NewTagWork(core)),
        moments_(core.member, core.replica, core.cluster_calls, core.blocks,
                 core.telemetry.statistics(), core.options.seed),
        jobs_(core, moments_.post(), now),
        transfers_(server, core, moments_.post(), jobs_, key_news_),
        saves_(core.config, core.replica.engine(), core.member, core.clients,
               core.telemetry.statistics(), core.lifecycle, transfers_.exporter, now),
        backups_({core.config, core.member, core.replica, moments_, jobs_, core.clients,
                  core.blocks, core.access, transfers_, search_, core.options.has_helper_threads},
                 core.options.seed, now),
        oversight_{
            .agreement = agreement_,
            .sentinel = sentinel_,
            .drain = transfers_.drain,
            .pulse = {core.config, core.replica, core.telemetry, core.member, core.cluster_calls},
            .reports = {core.config, core.telemetry, core.member, core.clients, option_changes_,
                        shared_options_},
            .readiness = {core.member, core.access, core.lifecycle, core.upkeep, search_, now},
            .move_waits = {core.member, core.clients},
            .members = MemberWatch(core.member),
            .log = ClusterLog(core.member),
            .proposals = tags_ == nullptr ? nullptr : &tags_->proposals()} {}

  void Join(const CoreParts& core, TurnParts& turn) {
    if (core.member.has_peers()) turn.Add(agreement_, option_changes_, shared_options_);
    turn.Claim<cluster::TellOption>(shared_options_);

    turn.Add(key_news_, search_, sentinel_);
    turn.Claim<cluster::SearchTalk>(search_);
    turn.Claim<cluster::KeysChanged>(key_news_);

    if (tags_ != nullptr) {
      turn.Add(*tags_);
      turn.Claim<cluster::AskBatch, cluster::TellBatch, cluster::ProposeRules>(*tags_);
    }

    turn.Add(moments_, jobs_, transfers_, transfers_.replicas, transfers_.drain, saves_, backups_);
    if (!core.config.backup.empty()) turn.Add(backups_.flushes);
    turn.Claim<cluster::MomentTalk>(moments_);
    turn.Claim<cluster::KeysChanged>(transfers_.replicas);

    turn.Add(oversight_.pulse, oversight_.reports, oversight_.readiness, oversight_.move_waits,
             oversight_.members, oversight_.log);
    turn.Claim<cluster::ReportTalk>(oversight_);
  }

  FeatureParts parts() override {
    return {shared_options_, option_changes_, sentinel_,  transfers_,
            saves_,          backups_,        oversight_, search_};
  }

 private:
  // A feature refers only to those before it.
  OptionAgreement agreement_;
  OptionChanges option_changes_;
  SharedOptions shared_options_;
  KeyNews key_news_;
  Search search_;
  Sentinel sentinel_;
  std::unique_ptr<TagWork> tags_;
  Moments moments_;
  Jobs jobs_;
  Transfers transfers_;
  Saves saves_;
  Backups backups_;
  Oversight oversight_;
};

}  // namespace

std::unique_ptr<Features> BuildFeatures(Server& server, const CoreParts& core, TurnParts& turn,
                                        Now now) {
  auto features = std::make_unique<AllFeatures>(server, core, now);
  features->Join(core, turn);
  return features;
}

}  // namespace cartwheel::server
