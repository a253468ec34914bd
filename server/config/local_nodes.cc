#include "server/config/local_nodes.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include <fmt/format.h>

namespace cartwheel::server {
namespace {

struct PortOption {
  std::string_view name;
  int Config::* field;
  bool listens = true;
};
constexpr PortOption kPortOptions[] = {
    {"port", &Config::port},
    {"tls-port", &Config::tls_port},
    {"cluster-port", &Config::cluster_port},
    {"cluster-client-port", &Config::cluster_client_port},
    {"cluster-outside-port", &Config::cluster_outside_port},
    {"sentinel-port", &Config::sentinel_port},
    {"metrics-port", &Config::metrics_port},
    {"cluster-announce-port", &Config::cluster_announce_port, false},
    {"cluster-announce-tls-port", &Config::cluster_announce_tls_port, false},
    {"cluster-announce-bus-port", &Config::cluster_announce_bus_port, false}};

}  // namespace

Config ForLocalNode(Config config, int index) {
  const int before = std::exchange(config.local_node, index);
  for (const PortOption& option : kPortOptions) {
    if (config.*option.field != 0) config.*option.field += index - before;
  }
  for (const auto& [path, joint] : {std::pair(&config.dir, '/'), {&config.unixsocket, '.'}}) {
    if (path->empty()) continue;
    if (before > 0) path->erase(path->rfind(joint));
    if (index > 0) *path += fmt::format("{}node-{}", joint, index + 1);
  }
  return config;
}

std::expected<void, std::string> CheckLocalNodes(const Config& config) {
  if (config.cluster_local_nodes == 1) return {};
  if (config.cluster_join.empty())
    return std::unexpected(
        "cluster-local-nodes: needs cluster-join, with one node of each machine");
  for (const PortOption& option : kPortOptions) {
    const int first = config.*option.field;
    const int last = first + config.cluster_local_nodes - 1;
    if (first == 0) continue;
    const std::string needs =
        fmt::format("cluster-local-nodes: `{}` needs {} to {}", option.name, first, last);
    if (last > UINT16_MAX) return std::unexpected(needs + ", and the last port is 65535");
    for (const PortOption& other : kPortOptions) {
      const int port = config.*other.field;
      if (option.listens && other.listens && first < port && port <= last)
        return std::unexpected(fmt::format("{}, and `{}` is {}", needs, other.name, port));
    }
  }
  return {};
}

}  // namespace cartwheel::server
