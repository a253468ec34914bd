// Gathers waiting calls of one connection into a *batch*, which runs as one spanning block or
// validated read. Singly they would take a round trip for each change of their team.
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/coordinator/node.h"
#include "server/calls/call_options.h"
#include "server/table/command.h"

namespace cartwheel::server {

class Batch {
 public:
  // The references must outlive this object. `options` are those of the first call.
  Batch(cluster::Node& node, const CallOptions& options, cluster::Time now);

  // Returns false, and adds nothing, if the call cannot be in this batch. Its keys have their
  // stored names.
  bool Add(const Command& command, Args args, const CallOptions& options);

  size_t size() const { return size_; }
  // Whether it takes fewer round trips than its calls would.
  bool is_worthwhile() const;
  bool may_be_validated() const { return may_be_validated_; }
  // Returns the arguments of kBatch, which are valid as long as this object.
  std::array<std::string_view, 4> Encode();

 private:
  bool Suits(const Command& command, Args args, const CallOptions& options) const;

  cluster::Node& node_;
  const CallOptions& options_;
  cluster::Time now_;
  std::string program_;
  size_t size_ = 0;
  size_t keys_ = 0;
  size_t changes_of_team_ = 0;
  std::optional<cluster::Partition> last_;
  Ordering ordering_ = Ordering::kNone;
  bool may_be_validated_ = true;
  std::vector<size_t> key_indexes_;  // scratch, reused
};

}  // namespace cartwheel::server
