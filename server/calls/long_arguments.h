// Carries the long arguments of a forwarded command ahead of it, a part in each turn
// (cluster::ForwardPart). A link has those of one command at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "cluster/base/node_id.h"
#include "cluster/wire/forward.h"
#include "server/client/pending_input.h"
#include "server/text/args.h"

namespace cartwheel::server {

// The gateway's side. The arguments of at least `long_bytes` are long.
class LongArguments {
 public:
  explicit LongArguments(size_t long_bytes) : long_bytes_(long_bytes) {}

  size_t part_bytes() const;
  size_t TotalBytes(Args args) const;
  // Returns the part that follows the first `sent` bytes, which must be fewer than all.
  cluster::ForwardPart PartOf(uint64_t number, Args args, size_t sent) const;
  // Takes the long arguments out of the message, since the parts of this number have them.
  void LeaveOut(uint64_t number, cluster::Forward& message) const;

 private:
  size_t long_bytes_;
};

// The side of the node that runs the command.
class ArgumentAssembler {
 public:
  void On(cluster::NodeId gateway, const cluster::ForwardPart& part);
  // Puts the long arguments back into the message, and returns what they lie in. Returns nullptr if
  // they have not all come.
  SharedRequest PutBack(cluster::NodeId gateway, cluster::Forward& message);
  void PeerDown(cluster::NodeId gateway) { arrived_.erase(gateway); }

 private:
  struct Arrived {
    uint64_t number = 0;
    std::shared_ptr<std::string> bytes;
  };

  std::map<cluster::NodeId, Arrived> arrived_;
};

}  // namespace cartwheel::server
