// Asks all nodes the same, and gathers their reports: for DYN.CONFIG, DYN.HOTKEYS, DYN.SLOWLOG and
// the console. A node without peers asks only itself.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "resp/reply_writer.h"
#include "server/client/clients.h"
#include "server/core/own_client.h"
#include "server/features/options/option_changes.h"
#include "server/features/options/shared_options.h"
#include "server/invoke/turn_part.h"
#include "server/peers/question.h"
#include "server/stats/report_talk.h"

namespace cartwheel::server {

class Reports final : public TurnPart {
 public:
  static constexpr int64_t kPatienceUs = 3'000'000;
  static constexpr uint64_t kMostEntries = 100;  // of hot keys and of slow commands

  // A member that has not answered has a report with an error.
  using ByNode = std::map<cluster::NodeId, Report>;
  using Replier = std::function<void(const ByNode&, resp::ReplyWriter&)>;

  // All arguments must outlive this object.
  Reports(const Config& config, Telemetry& telemetry, const Member& member, Clients& clients,
          OptionChanges& changes, SharedOptions& shared)
      : config_(config),
        telemetry_(telemetry),
        member_(member),
        clients_(clients),
        changes_(changes),
        shared_(shared) {}

  // Blocks the session until all have answered. If this node refuses the request, no other is
  // asked.
  void Ask(Session& session, ReportRequest request, Replier replier, Now now);
  // Returns the latest activity of all nodes that is known, and asks for newer, once in two
  // seconds.
  const ByNode& Activity(Now now);

  void On(cluster::NodeId peer, const ReportRequest& request, Now now);
  void On(cluster::NodeId peer, Report report, Now now);
  void Inspect(Now now) override;

 private:
  struct Round {
    Caller caller{};
    Replier replier{};  // is empty for the console
    ByNode reports{};
    Question<Report> question{};
  };

  void Begin(Round round, ReportRequest request, Now now);
  void End(Round round, Now now);
  Report Answer(const ReportRequest& request, Now now);
  Report OwnActivity(size_t count) const;

  const Config& config_;
  Telemetry& telemetry_;
  const Member& member_;
  Clients& clients_;
  OptionChanges& changes_;
  SharedOptions& shared_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, Round> rounds_;
  ByNode activity_;
  int64_t activity_asked_us_ = INT64_MIN / 2;
};

// Both return `count` entries at most, of all nodes together. The slow commands point into
// `reports`.
std::vector<HotKey> HottestOf(const Reports::ByNode& reports, size_t count);
std::vector<std::pair<cluster::NodeId, const SlowLog::Entry*>> SlowestOf(
    const Reports::ByNode& reports, size_t count);

}  // namespace cartwheel::server
