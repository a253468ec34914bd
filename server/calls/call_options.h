// The settings that go with a call in a cluster, besides its command and arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "cluster/base/levels.h"
#include "cluster/base/node_id.h"
#include "cluster/record/hlc.h"
#include "cluster/record/session_context.h"
#include "cluster/wire/forward.h"
#include "resp/reply_writer.h"
#include "server/client/pending_input.h"

namespace cartwheel::server {

struct CallOptions {
  cluster::Database database = 0;
  resp::Protocol protocol = resp::Protocol::kResp2;
  cluster::Levels levels;
  // `session` holds what the client's connection has seen of its keys. `writes` is where the call
  // notes the dots of its writes. Each pointer may be nullptr. Otherwise its object must outlive
  // the call, or Forget must be called before the object is destroyed.
  cluster::SessionContext* session = nullptr;
  cluster::OwnWrites* writes = nullptr;
  // From this monotonic time on the call must change nothing, because its gateway may already have
  // told the client of a failure.
  int64_t until_us = INT64_MAX;
  // The next two fields mean the same as those of cluster::Forward (cluster/wire/forward.h).
  // `stamp` is the timestamp that the gateway has chosen for the versions that a plain SET writes.
  std::optional<std::string> user{};
  cluster::Hlc stamp{};
  bool is_second_attempt = false;  // of a plain SET (second_attempt.h)
  // These seven are as in cluster::Forward too.
  bool is_exact = true;
  bool is_relayed = false;
  uint8_t relays = 0;
  bool wants_version = false;
  bool no_touch = false;
  bool tracks_reads = false;
  cluster::LinePlace place{};
  // If the call follows others that have run here, it runs here too and in this term, or not at
  // all.
  cluster::Term follows_in = cluster::kNoTerm;
  // Whether even a read has to be an entry, because it follows calls of another team.
  bool needs_entry = false;
  // Whether the client is at this node. Only then may this node make the call sloppy.
  bool is_at_gateway = true;
  // Where the call's long arguments lie, if a KeptCommand need not copy them.
  SharedRequest::weak_type request{};

  // Call for another attempt, which follows no other call.
  void LeaveLine() {
    place = {};
    follows_in = cluster::kNoTerm;
    needs_entry = false;
  }
  // Drops the pointers into `gone`, the context of a connection that has closed. The call itself
  // goes on.
  void Forget(const cluster::SessionContext& gone) {
    if (session == &gone) session = nullptr;
    if (writes == &gone.writes()) writes = nullptr;
  }
};

}  // namespace cartwheel::server
