#include "server/execute/database_swap.h"

#include <algorithm>
#include <set>
#include <utility>

#include "cluster/base/stored_name.h"
#include "server/execute/swap_errors.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

std::set<std::string> NamesIn(DatabasePair pair, cluster::Replica& replica, const KeyView& view,
                              int64_t now_ms) {
  std::set<std::string> names;
  for (const cluster::Database database : {pair.first, pair.second}) {
    for (cluster::ScanPlace from = 0; from != cluster::kEndPlace;) {
      cluster::KeyPage page =
          replica.List(database, from, cluster::kEndPlace, kMostSwappedKeys, now_ms);
      for (const std::string& name : page.keys) names.emplace(cluster::ClientNameOf(name));
      from = page.next;
    }
  }
  for (const cluster::KeyRef& ref : view.keys()) {
    if (ref.database == pair.first || ref.database == pair.second)
      names.emplace(cluster::ClientNameOf(ref.key));
  }
  return names;
}

}  // namespace

std::expected<DatabasePair, std::string> ParseDatabasePair(Args numbers, int databases) {
  const auto is_int = [](std::optional<int64_t> number) {
    return number && std::in_range<int32_t>(*number);
  };
  const auto first = ParseInteger(numbers[0]);
  const auto second = ParseInteger(numbers[1]);
  if (!is_int(first)) return std::unexpected("ERR invalid first DB index");
  if (!is_int(second)) return std::unexpected("ERR invalid second DB index");
  if (std::max(static_cast<uint64_t>(*first), static_cast<uint64_t>(*second)) >=
      static_cast<uint64_t>(databases))
    return std::unexpected("ERR DB index is out of range");
  return DatabasePair{static_cast<cluster::Database>(*first),
                      static_cast<cluster::Database>(*second)};
}

std::expected<void, std::string> SwapDatabases(DatabasePair pair, cluster::Replica& replica,
                                               Executor& executor, KeyView& view,
                                               cluster::Time now) {
  if (pair.first == pair.second) return {};
  if (replica.counts(pair.first).keys + replica.counts(pair.second).keys > kMostSwappedKeys)
    return std::unexpected(TooLargeToSwap());
  const std::set<std::string> names = NamesIn(pair, replica, view, now.unix_ms);
  std::string said;
  const auto run = [&](std::string_view name, SwapOp op) {
    const std::string first = executor.tagging().StoredNameOf({pair.first, name});
    const std::string second = executor.tagging().StoredNameOf({pair.second, name});
    OperationRequest request{{{pair.first, first}, {pair.second, second}}, op};
    said.clear();
    resp::ReplyWriter reply(said, resp::Protocol::kResp2);
    executor.Run(request, {.view = &view}, {.now = now}, reply);
  };
  uint64_t bytes = 0;
  for (const std::string& name : names) {
    run(name, {.only_measures_up_to = kMostSwappedBytes});
    if (!ErrorTextOf(said).empty()) return std::unexpected(std::string(ErrorTextOf(said)));
    bytes +=
        static_cast<uint64_t>(*ParseInteger(std::string_view(said).substr(1, said.find('\r') - 1)));
    if (bytes > kMostSwappedBytes) return std::unexpected(TooLargeToSwap());
  }
  Notices earlier = std::move(view.notices());
  for (const std::string& name : names) run(name, {});
  view.notices() = std::move(earlier);  // Redis tells no events of it
  return {};
}

}  // namespace cartwheel::server
