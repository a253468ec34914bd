#include "server/watch/activity.h"

#include <algorithm>
#include <functional>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/base/node_name.h"
#include "server/acl/user.h"
#include "server/features/oversight/oversight.h"
#include "server/table/parts.h"
#include "server/text/json.h"

namespace cartwheel::server {
namespace {

constexpr size_t kShownEntries = 10;

boost::json::value JsonOfCounts(const Reports::ByNode& reports,
                                std::vector<Report::Count> Report::* list) {
  std::map<std::string_view, Report::Count> sums;
  for (const auto& [node, report] : reports) {
    for (const Report::Count& count : report.*list) {
      sums[count.name].times += count.times;
      sums[count.name].microseconds += count.microseconds;
    }
  }
  std::vector<std::pair<std::string_view, Report::Count>> most(sums.begin(), sums.end());
  std::ranges::sort(most, std::greater(),
                    [](const auto& it) { return std::pair(it.second.times, it.first); });
  most.resize(std::min(most.size(), kShownEntries));
  return JsonList(most, [](const auto& it) {
    return JsonObject{{"name", JsonText(it.first)},
                      {"times", it.second.times},
                      {"microseconds", it.second.microseconds}};
  });
}

boost::json::value JsonOfHotKeys(const Reports::ByNode& reports) {
  return JsonList(HottestOf(reports, kShownEntries), [](const HotKey& it) {
    return JsonObject{{"key", JsonText(it.key)}, {"db", it.database}, {"uses", it.uses}};
  });
}

boost::json::value JsonOfSlowest(const Reports::ByNode& reports) {
  return JsonList(SlowestOf(reports, kShownEntries), [](const auto& it) {
    const auto& [node, entry] = it;
    return JsonObject{{"node", JsonText(cluster::Text(node))},
                      {"time", entry->unix_s},
                      {"microseconds", entry->microseconds},
                      {"command", JsonList(entry->args, JsonText)}};
  });
}

boost::json::value JsonOfEvents(const Reports::ByNode& reports) {
  constexpr size_t kShownEvents = 30;
  std::vector<std::pair<cluster::NodeId, const LogLine*>> all;
  for (const auto& [node, report] : reports) {
    for (auto line = report.events.rbegin(); line != report.events.rend(); ++line)
      all.emplace_back(node, &*line);
  }
  // The lines of one node lie in one vector, in the order of its log.
  std::ranges::sort(all, std::greater(), [](const auto& it) {
    return std::tuple(it.second->unix_ms, it.first, it.second);
  });
  all.resize(std::min(all.size(), kShownEvents));
  return JsonList(all, [](const auto& it) {
    return JsonObject{{"node", JsonText(cluster::Text(it.first))},
                      {"time", it.second->unix_ms / 1000},
                      {"warning", it.second->is_warning},
                      {"text", JsonText(it.second->text)}};
  });
}

boost::json::value JsonOfDifference(const OptionAgreement::Difference& difference) {
  return JsonObject{{"option", JsonText(difference.option)},
                    {"values", JsonList(difference.values, [](const auto& it) {
                       return boost::json::array{JsonText(cluster::Text(it.first)),
                                                 JsonText(it.second)};
                     })}};
}

}  // namespace

bool MayRun(const User& user, std::initializer_list<std::string_view> words) {
  return !user.Check(*FindByArgs(words), words, /*selected=*/0);
}

std::string HistoryJson(const Parts& parts, int64_t after_ms) {
  const auto json_of_node = [&](const Pulse::History::value_type& it) {
    boost::json::array samples;
    for (const auto& [unix_ms, of] : it.second) {
      if (unix_ms <= after_ms) continue;
      samples.emplace_back(boost::json::array{unix_ms, of.span_ms, of.commands, of.errors, of.hits,
                                              of.misses, of.evicted, of.p99_us, of.memory,
                                              of.max_memory});
    }
    return JsonObject{{"id", JsonText(cluster::Text(it.first))}, {"samples", samples}};
  };
  const boost::json::array fields{"time",   "span",    "commands", "errors", "hits",
                                  "misses", "evicted", "p99",      "memory", "limit"};
  return serialize(JsonObject{{"fields", fields},
                              {"nodes", JsonList(parts.oversight.pulse.history(), json_of_node)}});
}

std::string ActivityJson(const Parts& parts, const User& reader, Now now) {
  const Reports::ByNode& reports = parts.oversight.reports.Activity(now);
  const bool sees_keys = MayRun(reader, {"dyn.hotkeys"});
  const bool sees_logs = MayRun(reader, {"dyn.slowlog"}) && MayRun(reader, {"slowlog", "get"});
  const bool sees_options = MayRun(reader, {"config", "get"});
  return serialize(JsonObject{
      {"commands", JsonOfCounts(reports, &Report::commands)},
      {"errors", JsonOfCounts(reports, &Report::errors)},
      {"hot_keys", sees_keys ? JsonOfHotKeys(reports) : nullptr},
      {"slowest", sees_logs ? JsonOfSlowest(reports) : nullptr},
      {"events", sees_logs ? JsonOfEvents(reports) : nullptr},
      {"differences", sees_options
                          ? JsonList(parts.oversight.agreement.Differences(), JsonOfDifference)
                          : nullptr}});
}

}  // namespace cartwheel::server
