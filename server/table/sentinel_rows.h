// The rows of SENTINEL, for clients that find their server through Redis Sentinel.
#pragma once

#include "server/table/row_helpers.h"

namespace cartwheel::server {

constexpr Command SentinelRow(std::string_view name, CommandHandler handler,
                              std::string_view summary, bool takes_name = true) {
  return {.name = name,
          .arity = takes_name ? 3 : 2,
          .flags = kNoScript | kLoading | kStale | kAllowBusy,
          .acl = kAclConnection,
          .handler = handler,
          .traits = kAtSentinelPort | kIsProbe,
          .group = "sentinel",
          .complexity = "O(N), N being the number of nodes",
          .syntax = takes_name ? "name" : "",
          .summary = summary};
}

inline constexpr Command kSentinelRows[] = {
    WithTraits(kAtSentinelPort, ContainerRow("sentinel", "sentinel", "",
                                             "Answers clients that are configured for Sentinel.")),
    SentinelRow("sentinel|get-master-addr-by-name", With<SentinelGetMasterAddress>,
                "Returns the address of the best node to ask, whatever the name."),
    SentinelRow("sentinel|get-primary-addr-by-name", With<SentinelGetMasterAddress>,
                "Is Valkey's name of GET-MASTER-ADDR-BY-NAME."),
    WithTraits(kAtSentinelPort, HelpRow("sentinel|help", "sentinel", "", 0)),
    SentinelRow("sentinel|master", With<SentinelMaster>, "Describes the best node to ask."),
    SentinelRow("sentinel|masters", With<SentinelMasters>,
                "Describes that node once for each of sentinel-master-names.",
                /*takes_name=*/false),
    SentinelRow("sentinel|primaries", With<SentinelMasters>, "Is Valkey's name of MASTERS.",
                /*takes_name=*/false),
    SentinelRow("sentinel|primary", With<SentinelMaster>, "Is Valkey's name of MASTER."),
    SentinelRow("sentinel|replicas", With<SentinelReplicas>,
                "Lists no node, since each of them takes writes."),
    SentinelRow("sentinel|sentinels", With<SentinelSentinels>, "Lists the nodes but for this one."),
    SentinelRow("sentinel|slaves", With<SentinelReplicas>, "Is the older name of REPLICAS."),
};

}  // namespace cartwheel::server
