// The parts of the server that backups and restores use.
#pragma once

#include "cluster/replica/replica.h"
#include "server/client/clients.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class AccessControl;
class BlockRunner;
class Jobs;
class Moments;
class Search;
struct Transfers;

struct BackupParts {
  const Config& config;
  Member& member;
  cluster::Replica& replica;
  Moments& moments;
  Jobs& jobs;
  Clients& clients;
  const BlockRunner& blocks;
  AccessControl& access;
  Transfers& transfers;
  const Search& search;
  bool has_helper_threads;  // as in ServerOptions
};

}  // namespace cartwheel::server
