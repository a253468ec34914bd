#include "server/features/transfer/source_slots.h"

#include <algorithm>
#include <cstdint>
#include <map>

#include "server/text/config_text.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// The fields of a line. Ranges of slots come last, and then each slot that is moving, in brackets.
enum NodeField : uint8_t { kNodeId, kNodeAddress, kNodeFlags, kNodePrimary, kNodeSlots = 8 };

// "IP:PORT@BUS_PORT,HOSTNAME,...". A certificate has the name.
std::optional<SourceAddress> AddressOfNode(std::string_view field, const SourceAddress& asked) {
  auto address = WithEndpoint(asked, field.substr(0, field.find('@')));
  const std::string_view rest = field.contains(',') ? field.substr(field.find(',') + 1) : "";
  const std::string_view name = rest.substr(0, rest.find(','));
  if (address && asked.tls && !name.empty()) address->host = name;
  return address;
}

void AddSlotsOfNode(std::string_view field, Primary& primary) {
  const size_t dash = field.find('-');
  if (field.starts_with('[')) {
    primary.moves_slots = true;
  } else {
    AddSlots(field.substr(0, dash), dash == field.npos ? field : field.substr(dash + 1),
             primary.slots);
  }
}

}  // namespace

void AddSlots(std::string_view first, std::string_view last, SlotSet& slots) {
  const int64_t from = ParseInteger(first).value_or(-1);
  const int64_t to = ParseInteger(last).value_or(-1);
  if (from < 0 || to >= cluster::kSlotCount) return;
  for (int64_t slot = from; slot <= to; ++slot) slots.set(static_cast<size_t>(slot));
}

std::optional<SourceAddress> WithEndpoint(SourceAddress like, std::string_view endpoint) {
  const size_t colon = endpoint.rfind(':');
  if (colon == endpoint.npos) return std::nullopt;
  const int64_t port = ParseInteger(endpoint.substr(colon + 1)).value_or(0);
  if (port < 1 || port > UINT16_MAX || endpoint.contains('\0')) return std::nullopt;
  if (colon > 0) like.host = endpoint.substr(0, colon);
  like.port = static_cast<int>(port);
  return like;
}

ListedNodes ParseClusterNodes(std::string_view text, const SourceAddress& asked) {
  ListedNodes nodes;
  std::map<std::string, std::vector<std::string>> replicas;
  for (const std::string_view line : SplitLines(text)) {
    const auto fields = SplitWords(line).value_or(std::vector<std::string>());
    if (fields.size() < kNodeSlots) continue;
    const std::string flags = ',' + fields[kNodeFlags] + ',';
    const auto address = AddressOfNode(fields[kNodeAddress], asked);
    if (!address || flags.contains(",handshake,")) continue;
    nodes.all.push_back(*address);
    if (!flags.contains(",master,")) {
      replicas[fields[kNodePrimary]].push_back(fields[kNodeId]);
      continue;
    }
    Primary primary{
        .id = fields[kNodeId], .address = *address, .is_asked = flags.contains(",myself,")};
    for (size_t i = kNodeSlots; i < fields.size(); ++i) AddSlotsOfNode(fields[i], primary);
    if (primary.slots.any() || !flags.contains(",fail")) nodes.primaries.push_back(primary);
  }
  for (Primary& primary : nodes.primaries) primary.replicas = replicas[primary.id];
  std::ranges::sort(nodes.primaries, {}, &Primary::id);
  return nodes;
}

std::string StillSlots::Check(std::string_view cluster_nodes) {
  const std::vector<Primary> primaries = ParseClusterNodes(cluster_nodes, {}).primaries;
  const auto self = std::ranges::find_if(primaries, &Primary::is_asked);
  if (self == primaries.end())
    return "the source is a replica in a Redis Cluster, and does not show slots that move; "
           "add CLUSTER to import the whole cluster";
  if (!first_) first_ = self->slots;
  return self->moves_slots || self->slots != *first_ ? std::string(kSlotsMove) : "";
}

}  // namespace cartwheel::server
