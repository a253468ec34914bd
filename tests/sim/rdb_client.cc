#include "tests/sim/rdb_client.h"

#include "server/features/transfer/rdb_parser.h"
#include "server/ops/redis_dump.h"

namespace cartwheel::sim {

RdbClient::RdbClient(Cluster& cluster, Host node)
    : cluster_(cluster), node_(node), connection_(cluster.ConnectLocally(node)) {
  cluster_.SendLocally(node_, connection_, "REPLCONF capa eof\r\nSYNC\r\n");
}

std::optional<RdbClient::Keys> RdbClient::Take() {
  using enum server::RdbParser::Status;
  constexpr std::string_view kHead = "+OK\r\n$EOF:";
  constexpr size_t kMarkBytes = 40;
  std::string_view bytes = cluster_.ReceivedLocally(connection_);
  if (!bytes.starts_with(kHead) || bytes.size() < 2 * kMarkBytes ||
      !bytes.ends_with(bytes.substr(kHead.size(), kMarkBytes)))
    return std::nullopt;
  bytes.remove_prefix(kHead.size() + kMarkBytes + 2);
  Keys keys;
  for (server::RdbParser parser;; bytes.remove_prefix(parser.consumed())) {
    const auto status = parser.Parse(bytes);
    if (status == kEnd) return keys;
    storage::Check(status != kError && status != kIncomplete, "an exported file is sound");
    if (status != kPiece) continue;
    const auto value = server::DecodeRedisDump(parser.piece().Payload(), SIZE_MAX).value();
    std::string& text = keys[parser.piece().key];
    if (const auto* const string = std::get_if<std::string>(&value)) {
      text += *string;
    } else {
      for (const auto& put : std::get<cluster::ElementsChange>(value).puts) text += put.value;
    }
  }
}

}  // namespace cartwheel::sim
