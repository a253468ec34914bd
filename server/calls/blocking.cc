#include "server/calls/blocking.h"

#include <utility>
#include <vector>

#include "server/execute/stored_items.h"

namespace cartwheel::server {

bool Blocking::Work(cluster::Time now) {
  // If this node has just been taken out of its cluster, no coordinator is going to wake its
  // blocked clients. So their commands are tried again now, which ends them with an error.
  const bool is_in_cluster = cluster_.cluster_id != 0;
  if (std::exchange(was_in_cluster_, is_in_cluster) && !is_in_cluster) waits_.LookAgain(now);
  while (const auto key = changed_keys_.Take()) WakeFor({key->first, key->second}, now);
  auto outputs = waits_.TakeOutputs();
  for (BlockedClientTable::Output& output : outputs)
    std::visit([&](auto& each) { Do(each, now); }, output);
  return !outputs.empty();
}

void Blocking::Do(BlockedClientTable::Try& output, cluster::Time now) {
  const std::vector<std::string_view> args(output.args.begin(), output.args.end());
  router_.BeginLater(ForWait{output.wait}, *output.command, args, output.options, now);
}

void Blocking::Do(BlockedClientTable::Tell& output, cluster::Time now) {
  const cluster::AwaitKey message{.wait = output.wait,
                                  .ref = {output.database, output.key},
                                  .since_ms = static_cast<uint64_t>(output.since_ms),
                                  .is_over = output.is_over,
                                  .type = output.wanted.type,
                                  .of_stream = output.wanted.of_stream};
  const cluster::NodeId coordinator = node_.routing().CoordinatorOf(message.ref, output.levels);
  if (coordinator == cluster_.self)
    return awaited_keys_.Hear(coordinator, message, now.monotonic_us);
  node_.peers().SendAnyway(coordinator, message);
}

void Blocking::Do(BlockedClientTable::Ended& output, cluster::Time /*now*/) {
  results_.push_back({output.place, std::move(output.reply)});
}

void Blocking::WakeFor(const cluster::KeyRef& ref, cluster::Time now) {
  cluster::Loaded loaded;
  const auto items = LoadItems(store_, ref, now.unix_ms, loaded);
  Supply supply(items.get(), now.unix_ms);
  for (const AwaitedKeys::Client& client : awaited_keys_.Wake(ref, supply, now.monotonic_us)) {
    if (client.gateway == cluster_.self) {
      waits_.Ready(client.wait, ref.key);
    } else {
      node_.peers().Send(client.gateway, cluster::KeyReady{.wait = client.wait, .ref = ref});
    }
  }
  awaited_keys_.AwaitGrowth(ref, supply, now.monotonic_us);
}

void Blocking::OnMessage(cluster::NodeId from, const cluster::Message& message, cluster::Time now) {
  if (const auto* const await = std::get_if<cluster::AwaitKey>(&message)) {
    awaited_keys_.Hear(from, *await, now.monotonic_us);
  } else if (const auto* const ready = std::get_if<cluster::KeyReady>(&message)) {
    waits_.Ready(ready->wait, ready->ref.key);
  } else if (std::holds_alternative<cluster::Stopping>(message)) {
    waits_.LookAgain(now);
  }
}

void Blocking::OnTime(cluster::Time now) {
  waits_.OnTime(now);
  awaited_keys_.OnTime(now.monotonic_us);
}

}  // namespace cartwheel::server
