// The parts of the server that backups and restores use.
#pragma once

#include "server/client/clients.h"
#include "server/peers/member.h"
#include "storage/engine.h"

namespace cartwheel::server {

class AccessControl;
class BlockRunner;
class Moments;
struct Transfers;

struct BackupParts {
  const Config& config;
  Member& member;
  storage::Engine& engine;
  Moments& moments;
  Clients& clients;
  const BlockRunner& blocks;
  AccessControl& access;
  Transfers& transfers;
};

}  // namespace cartwheel::server
