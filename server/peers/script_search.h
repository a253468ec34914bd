// Looks for scripts and functions at the other members, so that EVALSHA and FCALL work at each node
// once they were loaded at one of them.
//
// A client waits for the answers of all that are asked, or for a moment; then nobody knows the
// script, which is remembered for a second.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "cluster/members/peers.h"
#include "cluster/wire/message.h"
#include "server/peers/question.h"

namespace cartwheel::server {

class ScriptSearch {
 public:
  enum class State : uint8_t { kAsked, kNowhere };

  // What has come of the search for what this node does not know. `name`: as AskScript has it. The
  // first call begins the search.
  State Look(const std::string& name, cluster::Peers& peers, int64_t now_us);
  // An answer, or news. Returns whether a client that waits may go on.
  bool On(cluster::NodeId from, const cluster::TellScript& message);
  // When a client that waits goes on in any case; INT64_MAX: none does.
  int64_t NextDeadline(int64_t now_us) const;

 private:
  void Forget(int64_t now_us);

  std::map<std::string, Question<>, std::less<>> searches_;
};

}  // namespace cartwheel::server
