// The last hour of every node, in samples of five seconds, for the charts of the console.
//
// Each node sends its samples to all others. So any node shows the whole cluster, also the last
// minutes of a node that has died. A sample has the time at which it arrived.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/replica/replica.h"
#include "server/client/telemetry.h"
#include "server/features/oversight/room_forecast.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"
#include "server/stats/report_talk.h"

namespace cartwheel::server {

class ClusterCalls;

class Pulse final : public TurnPart {
 public:
  static constexpr int64_t kPeriodUs = 5'000'000;
  static constexpr int64_t kKeptMs = 3'600'000;

  struct Point {
    int64_t unix_ms;
    Sample sample;
  };
  // A node without peers is kNoNode.
  using History = std::map<cluster::NodeId, std::deque<Point>>;

  // All arguments must outlive this object. `calls` is nullptr on a node without peers.
  Pulse(const Config& config, cluster::Replica& replica, Telemetry& telemetry, const Member& member,
        ClusterCalls* calls)
      : config_(config),
        replica_(replica),
        telemetry_(telemetry),
        member_(member),
        calls_(calls),
        sampled_us_(telemetry.started_at().monotonic_us) {}

  const History& history() const { return history_; }

  // What all nodes have told with their latest samples, added up. Of a lag it has the longest.
  Troubles TroublesOfAll(Now now) const;
  std::vector<std::pair<cluster::NodeId, Outlook>> OutlooksOfAll(Now now) const;
  const RoomForecast& forecast() const { return forecast_; }

  void Inspect(Now now) override;
  void On(cluster::NodeId node, const Outlook& outlook) { outlooks_[node] = outlook; }
  void On(cluster::NodeId node, Troubles troubles) { troubles_[node] = std::move(troubles); }
  void On(cluster::NodeId node, const Sample& sample, Now now);

 private:
  Sample TakeSample(Now now);
  Troubles TakeTroubles(Now now);
  Outlook TakeOutlook(Now now);
  bool IsRecent(cluster::NodeId node, Now now) const;
  void TellAll(Talk talk) const;

  const Config& config_;
  cluster::Replica& replica_;
  Telemetry& telemetry_;
  const Member& member_;
  ClusterCalls* calls_;
  int64_t sampled_us_;
  Sample totals_;  // at the last sample
  DurationHistogram durations_;
  History history_;
  std::map<std::string_view, uint64_t> faults_;  // at the last sample
  std::map<cluster::NodeId, Troubles> troubles_;
  uint64_t writes_without_majority_ = 0;  // at the last sample
  RoomForecast forecast_;
  std::map<cluster::NodeId, Outlook> outlooks_;
};

}  // namespace cartwheel::server
