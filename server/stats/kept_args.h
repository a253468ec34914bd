// The arguments of commands that wait for other nodes, kept for SLOWLOG in case they are slow.
//
// Every such command pays for this copy. So it has only the bytes that SLOWLOG shows, and a short
// command needs no allocation.
#pragma once

#include <boost/container/small_vector.hpp>
#include <cstddef>

#include "server/stats/slow_log.h"
#include "server/text/args.h"

namespace cartwheel::server {

class KeptArgs {
 public:
  // Keeps one more command. A transaction has several.
  void Add(Args args);
  // The commands stand in the order in which they were added, from position 0 up to this one.
  size_t end() const { return bytes_.size(); }
  // Replaces `shown` with the command at that position. Returns the position of the next one.
  size_t Show(size_t at, SlowLog::ShownArgs& shown) const;

 private:
  void AddNumber(size_t number);
  size_t TakeNumber(size_t& at) const;

  // Each command is its number of arguments, and then the size and first bytes of each shown one.
  boost::container::small_vector<char, 96> bytes_;
};

}  // namespace cartwheel::server
