// References to the parts of the server, for the handlers of commands.
//
// A handler declares the parts that it needs as parameters after its CommandContext. Its row in the
// command table wraps it in With<Handler>, which passes them. Only handlers that report on the
// whole server, such as INFO, take all Parts.
#pragma once

#include <tuple>
#include <type_traits>

namespace cartwheel::cluster {
class Replica;
}

namespace cartwheel::server {

struct Backups;
struct CommandContext;
struct Config;
struct Oversight;
struct ServerOptions;
struct Transfers;
class AccessControl;
class BlockRunner;
class Calls;
class Clients;
class ClusterCalls;
class Lifecycle;
class Member;
class OptionChanges;
class Pauses;
class RemoteSubscribers;
class Saves;
class Scripts;
class Search;
class Sentinel;
class SharedFunctions;
class SharedOptions;
class SpaceLimits;
class SpanningBlocks;
class Telemetry;
class TlsContext;
class Transactions;
class Upkeep;

// The parts that the Server has itself.
struct CoreParts {
  const ServerOptions& options;
  Config& config;
  cluster::Replica& replica;
  Telemetry& telemetry;
  Clients& clients;
  Member& member;
  AccessControl& access;
  TlsContext& tls;
  Lifecycle& lifecycle;
  Pauses& pauses;
  SpaceLimits& space;
  Calls& calls;
  ClusterCalls* cluster_calls;  // `calls` on a node with peers, and nullptr otherwise
  BlockRunner& blocks;
  SharedFunctions& functions;
  Scripts& scripts;
  Transactions& transactions;
  Upkeep& upkeep;
  RemoteSubscribers& subscribers;
  SpanningBlocks* spanning;  // nullptr on a node without peers
};

// The parts of features/.
struct FeatureParts {
  SharedOptions& shared_options;
  OptionChanges& option_changes;
  Sentinel& sentinel;
  Transfers& transfers;
  Saves& saves;
  Backups& backups;
  Oversight& oversight;
  Search& search;
};

struct Parts : CoreParts, FeatureParts {
  // Returns the part that a parameter of this type asks for.
  template <typename Parameter>
  Parameter Get() const {
    using Part = std::remove_cvref_t<Parameter>;
    if constexpr (std::is_same_v<Part, Parts>) {
      return *this;
    } else if constexpr (std::is_pointer_v<Part>) {
      return cluster_calls;
    } else {
      return *std::get<Part*>(std::tuple(&config, &replica, &telemetry, &clients, &member, &access,
                                         &tls, &lifecycle, &pauses, &space, &calls, &blocks,
                                         &functions, &scripts, &transactions, &upkeep, &saves,
                                         &transfers, &subscribers, &shared_options, &sentinel,
                                         &option_changes, &oversight, &backups, &search));
    }
  }
};

template <auto kHandler>
void With(CommandContext& context, const Parts& parts) {
  [&]<typename... Needed>(void (*)(CommandContext&, Needed...)) {
    kHandler(context, parts.Get<Needed>()...);
  }(kHandler);
}

}  // namespace cartwheel::server
