#include "server/features/backup/location_probe.h"

#include <utility>

#include <fmt/format.h>

#include "server/text/log.h"

namespace cartwheel::server {

void LocationProbe::Work(const StoredHistory& stored, Now now) {
  queue_.Work(now.monotonic_us);
  const int64_t period_us = error_.empty() ? 60'000'000 : 3'000'000;
  if (!queue_.empty() || stored.newest == 0 ||
      (stored.history == history_ && now.monotonic_us < looked_us_ + period_us))
    return;
  history_ = stored.history;
  looked_us_ = now.monotonic_us;
  const auto look = [this, stored,
                     name = fmt::format("probe-{:x}", std::to_underlying(parts_.member.self()))](
                        FileStore& store) {
    result_ = Look(store, stored, name);
    return OrError<>();
  };
  const auto take = [this] {
    const std::string before = std::exchange(error_, result_ ? "" : result_.error());
    if (error_ == before) return;
    error_.empty() ? LogNotice("this node could write the backups again") : LogWarning(error_);
  };
  queue_.Add({look, 0, take});
}

OrError<> LocationProbe::Look(FileStore& store, const StoredHistory& stored,
                              const std::string& own_name) {
  const auto cannot = [](const std::string& why) {
    return "this node could neither restore nor write the backups: " + why;
  };
  auto read = Histories::Read(store, known_);
  if (!read) return std::unexpected(cannot(read.error()));
  known_ = *std::move(read);
  const History* const history = known_.Find(stored.history);
  if (history == nullptr || history->tip.newest < stored.newest)
    return std::unexpected(
        cannot("it does not see the writer's files. All nodes must share the location"));
  const std::string file = history->folder() + "full/" + own_name;
  return store.Put(file, "").and_then([&] { return store.Delete(file); }).transform_error(cannot);
}

}  // namespace cartwheel::server
