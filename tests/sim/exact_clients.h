// A client at each gateway of exact_world.h, with one call under way at a time. The clients keep
// what they have asked and been told, and hold it against the rules.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "tests/random.h"
#include "tests/sim/caller.h"
#include "tests/sim/cluster.h"
#include "tests/sim/exact_history.h"
#include "tests/sim/world.h"

namespace cartwheel::sim {

using Hosts = std::set<Host>;

class ExactClients {
 public:
  struct Options {
    std::string tag;      // of all keys
    int64_t skew_us = 0;  // the largest difference of two clocks
    bool expects_errors = true;
  };

  // What the world has done to a gateway, and so what its client may meet.
  struct Lot {
    bool is_timed = true;  // it has a majority throughout, so its pauses count
    // A call may be sloppy only if it was under way at some moment between these times.
    int64_t sloppy_from_us = INT64_MAX;
    int64_t sloppy_until_us = INT64_MAX;
    // A SET must succeed if all of it falls between these times.
    int64_t writable_from_us = INT64_MAX;
    int64_t writable_until_us = INT64_MAX;
    bool is_outside_home = false;  // so all its calls are sloppy for the home
  };

  // The references must outlive this object.
  ExactClients(Cluster& cluster, Random& random, Options options);

  // The clients at `hosts` begin to send. Those at `may_be_sloppy` use only commands whose merge
  // the checker can follow, and so all clients use keys of the letters `s` and `c`.
  void Begin(const Hosts& hosts, const Hosts& may_be_sloppy);
  Lot& lot(Host host) { return gateways_[host].lot; }
  void Pass(int64_t microseconds);
  // Lets time pass while a gateway is not served, until that is hopeless.
  void AwaitService();
  // The clients at these nodes send nothing more, and get their replies.
  void Drain(const Hosts& hosts);
  // The client at the node goes away, and its call stays without a reply.
  void Leave(Host host) { gateways_[host] = {}; }
  // Reads each key at the node, and checks its history. Call it when the cluster is healthy.
  void CheckAllKeys(Host host);

  // Keeps the first breach of each rule.
  void Note(const Violation& found);
  WorldResult& result() { return result_; }

 private:
  struct Place {
    std::string key;
    size_t call;
  };

  // The calls that have failed since the last success.
  struct Errors {
    int64_t from_us;
    int64_t until_us;
  };

  struct Gateway {
    std::unique_ptr<Caller> caller;
    std::optional<Place> under_way;
    bool sends = false;
    Lot lot;
    uint64_t sloppy_commands = 0;                   // of its node, when the call was sent
    std::array<std::optional<Errors>, 2> errors{};  // of reads, and of writes
    int64_t next_us = 0;
  };

  ExactCall& CallAt(const Place& place) { return histories_.at(place.key).at(place.call); }
  void SendIfDue(Host host);
  void TakeReply(Host host);
  void JudgeWay(Host host, const std::string& key, const ExactCall& call);
  void JudgePause(Host host, const ExactCall& call);
  void NoteSuccess(const ExactCall& call);

  Cluster& cluster_;
  Random& random_;
  const Options options_;
  const bool has_expiries_ = random_.Percent(50);
  // Between rare writes the owners know that all is released, and so read under their leases.
  const bool reads_mostly_ = random_.Percent(50);
  const uint64_t think_us_ = random_.Percent(50) ? 5'000 : 20'000;  // of a client, at most
  std::vector<Gateway> gateways_{cluster_.node_count()};
  Hosts may_be_sloppy_;
  std::array<std::string, 3> keys_;  // in use now
  std::map<std::string, std::vector<ExactCall>> histories_;
  std::vector<Place> uncertain_;  // that no acknowledged write has followed yet
  uint64_t numbers_ = 0;
  Host only_readers_ = 0;  // with reads_mostly_, the even or the odd hosts never write
  WorldResult result_;
};

}  // namespace cartwheel::sim
