// What a gateway does for clients that wait for something to take from keys, its own and those of
// other gateways.
#include <utility>

#include "cluster/wire/message_codec.h"
#include "server/data/stored_items.h"
#include "server/peers/gateway.h"

namespace cartwheel::server {

void Gateway::BeginKeyWait(Place place, const Command& command, Args args,
                           const Coordination::Terms& terms, Now now) {
  key_waits_.Begin(place, command, args, terms, TimeOf(now));
}

// Returns false if there was nothing to do.
bool Gateway::DoForKeyWaits(Now now) {
  while (const auto key = changed_keys_.Take()) WakeFor({key->first, key->second}, now);
  auto outputs = key_waits_.TakeOutputs();
  for (KeyWaits::Output& output : outputs) {
    std::visit([&](auto& each) { Do(each, now); }, output);
  }
  return !outputs.empty();
}

void Gateway::Do(KeyWaits::Try& output, Now now) {
  const std::vector<std::string_view> args(output.args.begin(), output.args.end());
  BeginDecision(output.wait, *output.command, args, output.terms, now);
}

void Gateway::Do(KeyWaits::Tell& output, Now now) {
  const cluster::AwaitKey message{.wait = output.wait,
                                  .ref = {output.database, output.key},
                                  .since_ms = static_cast<uint64_t>(output.since_ms),
                                  .is_over = output.is_over,
                                  .type = output.type};
  const cluster::NodeId coordinator = node_.DeciderOf(message.ref);
  if (coordinator == options_.self)
    return awaited_keys_.Hear(coordinator, message, now.monotonic_us);
  node_.peers().SendAnyway(coordinator, message);
}

void Gateway::Do(KeyWaits::Ended& output, Now) {
  replies_.push_back({output.place, std::move(output.reply), output.uncommitted});
}

void Gateway::HearOfKeyWaits(cluster::NodeId from, const cluster::Message& message, Now now) {
  if (const auto* await = std::get_if<cluster::AwaitKey>(&message)) {
    awaited_keys_.Hear(from, *await, now.monotonic_us);
  } else if (const auto* ready = std::get_if<cluster::KeyReady>(&message)) {
    key_waits_.Ready(ready->wait, ready->ref.key);
  }
}

void Gateway::WakeFor(const cluster::KeyRef& ref, Now now) {
  const auto value = store_.Read(ref, TimeOf(now).unix_ms, /*leaves_packed=*/true);
  if (!value || !*value || (*value)->type == cluster::Type::kString) return;
  const uint64_t items = CountItems(store_, (*value)->type);
  for (const AwaitedKeys::Client& client :
       awaited_keys_.Wake(ref, (*value)->type, items, now.monotonic_us)) {
    if (client.gateway == options_.self) {
      key_waits_.Ready(client.wait, ref.key);
    } else {
      node_.peers().Send(client.gateway, cluster::KeyReady{.wait = client.wait, .ref = ref});
    }
  }
}

// Whether it changed anything is not asked: an EXEC that fails for nothing is tried again.
void Gateway::TouchCopied(const cluster::Message& message) {
  if (const auto* copy = std::get_if<cluster::Replicate>(&message)) {
    watches_.Touch(copy->ref);
    changed_keys_.Note(copy->ref);
  }
  const auto* const together = std::get_if<cluster::Together>(&message);
  if (together == nullptr) return;
  for (const cluster::Frame& frame : cluster::FramesOf(*together)) {
    TouchCopied(*cluster::DecodeMessage(frame));
  }
}

}  // namespace cartwheel::server
