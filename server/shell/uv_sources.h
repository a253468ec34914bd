// The sockets of all links that this node's transfers have dialled to other servers.
#pragma once

#include <list>

#include "server/shell/uv_source.h"

namespace cartwheel::server {

class UvSources {
 public:
  explicit UvSources(UvLoop& loop) : loop_(loop) {}

  // At the end of a turn: dials new links, sends, reads on, and closes those that were dropped.
  void Flush();
  void Close() { all_.clear(); }

 private:
  UvLoop& loop_;
  std::list<UvSource> all_;
};

}  // namespace cartwheel::server
