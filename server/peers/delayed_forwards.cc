#include "server/peers/delayed_forwards.h"

#include <string_view>

#include "cluster/wire/message_codec.h"

namespace cartwheel::server {

void DelayedForwards::Add(cluster::NodeId to, const cluster::Forward& message) {
  Delayed& delayed = delayed_.emplace_back(Delayed{.to = to, .message = message});
  for (const std::string_view argument : message.arguments) delayed.bytes += argument;
  delayed.bytes += message.user.value_or("");
  std::string_view rest = delayed.bytes;
  for (std::string_view& argument : delayed.message.arguments) {
    argument = rest.substr(0, argument.size());
    rest.remove_prefix(argument.size());
  }
  if (message.user) delayed.message.user = rest;
}

std::vector<uint64_t> DelayedForwards::Send(cluster::Peers& peers) {
  std::vector<uint64_t> unsent;
  for (const Delayed& each : delayed_) {
    if (!peers.SendAnyway(each.to, each.message)) unsent.push_back(each.message.sequence);
  }
  delayed_.clear();
  return unsent;
}

}  // namespace cartwheel::server
