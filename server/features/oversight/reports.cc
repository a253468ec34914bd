#include "server/features/oversight/reports.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "server/config/config_table.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kNoAnswer = "does not answer";

}  // namespace

void Reports::Ask(Session& session, ReportRequest request, Replier replier, Now now) {
  Begin({.caller = Caller(clients_, session), .replier = std::move(replier)}, std::move(request),
        now);
}

const Reports::ByNode& Reports::Activity(Now now) {
  constexpr int64_t kEveryUs = 2'000'000;
  constexpr uint64_t kShown = 20;
  if (now.monotonic_us - activity_asked_us_ >= kEveryUs) {
    if (now.monotonic_us - activity_asked_us_ > 5 * kEveryUs) activity_.clear();
    activity_asked_us_ = now.monotonic_us;
    Begin({}, {.kind = ReportRequest::kActivity, .count = kShown}, now);
  }
  return activity_;
}

void Reports::Begin(Round round, ReportRequest request, Now now) {
  request.id = ++last_id_;
  const Report& own = round.reports[member_.self()] = Answer(request, now);
  if (!own.error.empty())
    return round.caller.AnswerWith(clients_, ErrorReply(own.error).bytes, now);
  // A node that is away gets the lasting options when it is back.
  if (request.kind == ReportRequest::kSetOptions)
    shared_.NoteSet(std::vector<std::string_view>(request.words.begin(), request.words.end()), now);
  if (!round.replier) activity_[member_.self()] = own;
  round.question = Question<Report>(now.monotonic_us + kPatienceUs);
  if (member_.has_peers()) {
    const cluster::Node& node = member_.node();
    const std::string talk = EncodeTalk(request);
    for (const cluster::Member& each : node.ring().members()) {
      if (each.node == node.self() || each.gone) continue;
      round.reports[each.node].error = kNoAnswer;
      if (node.peers().IsHealthy(each.node) && member_.Tell(each.node, talk))
        round.question.Await(each.node);
    }
  }
  round.question.IsOver(now.monotonic_us) ? End(std::move(round), now)
                                          : void(rounds_.emplace(request.id, std::move(round)));
}

void Reports::End(Round round, Now now) {
  for (auto& [node, report] : round.question.TakeAnswers()) round.reports[node] = std::move(report);
  if (!round.replier) return void(activity_ = std::move(round.reports));
  const Session* const session = round.caller.Find(clients_);
  if (session == nullptr) return;
  std::string bytes;
  resp::ReplyWriter reply(bytes, session->protocol);
  round.replier(round.reports, reply);
  round.caller.AnswerWith(clients_, std::move(bytes), now);
}

void Reports::On(cluster::NodeId peer, const ReportRequest& request, Now now) {
  Report report = Answer(request, now);
  report.id = request.id;
  member_.Tell(peer, EncodeTalk(std::move(report)));
}

void Reports::On(cluster::NodeId peer, Report report, Now now) {
  const auto round = rounds_.find(report.id);
  if (round == rounds_.end()) return;
  round->second.question.Take(peer, std::move(report));
  if (round->second.question.IsOver(now.monotonic_us))
    End(std::move(rounds_.extract(round).mapped()), now);
}

void Reports::Inspect(Now now) {
  while (!rounds_.empty() && rounds_.begin()->second.question.IsOver(now.monotonic_us))
    End(std::move(rounds_.extract(rounds_.begin()).mapped()), now);
}

Report Reports::Answer(const ReportRequest& request, Now now) {
  const std::vector<std::string_view> words(request.words.begin(), request.words.end());
  Report report;
  OptionChanges::Result result;
  switch (request.kind) {
    case ReportRequest::kActivity: return OwnActivity(std::min(request.count, kMostEntries));
    case ReportRequest::kGetOptions: report.options = GetConfig(config_, words); break;
    case ReportRequest::kSetOptions: result = changes_.Set(words, now); break;
    case ReportRequest::kRewriteOptions: result = changes_.Rewrite(); break;
    default: result = std::unexpected("runs an earlier release");
  }
  if (!result) report.error = result.error();
  return report;
}

Report Reports::OwnActivity(size_t count) const {
  // A key that is the hottest of the cluster need not be among the first of each node.
  Report report{.hot_keys = telemetry_.hot_keys().Top(count + kMostEntries / 4),
                .events = LatestLogLines()};
  std::vector<const SlowLog::Entry*> slow;
  for (const SlowLog::Entry& entry : telemetry_.slow_log().entries()) slow.push_back(&entry);
  std::ranges::sort(slow, std::greater(),
                    [](const SlowLog::Entry* it) { return std::pair(it->microseconds, it->id); });
  for (size_t i = 0; i < std::min(count, slow.size()); ++i) report.slowest.push_back(*slow[i]);
  const Statistics& statistics = telemetry_.statistics();
  for (const Command& command : CommandTable()) {
    const CommandStatistics& of = statistics.commands[IndexOf(command)];
    if (of.calls > 0)
      report.commands.push_back(
          {std::string(command.name), of.calls, static_cast<uint64_t>(of.microseconds)});
  }
  constexpr size_t kMostCodeBytes = 64;
  for (const auto& [code, times] : statistics.errors)
    report.errors.push_back({code.substr(0, kMostCodeBytes), times});
  return report;
}

std::vector<HotKey> HottestOf(const Reports::ByNode& reports, size_t count) {
  std::vector<HotKey> all;
  for (const auto& [node, report] : reports)
    all.insert(all.end(), report.hot_keys.begin(), report.hot_keys.end());
  return Hottest(std::move(all), count);
}

std::vector<std::pair<cluster::NodeId, const SlowLog::Entry*>> SlowestOf(
    const Reports::ByNode& reports, size_t count) {
  std::vector<std::pair<cluster::NodeId, const SlowLog::Entry*>> all;
  for (const auto& [node, report] : reports) {
    for (const SlowLog::Entry& entry : report.slowest) all.emplace_back(node, &entry);
  }
  std::ranges::sort(all, std::greater(), [](const auto& it) {
    return std::tuple(it.second->microseconds, it.first, it.second->id);
  });
  all.resize(std::min(all.size(), count));
  return all;
}

}  // namespace cartwheel::server
