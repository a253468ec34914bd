// The rows of FT.AGGREGATE that clients have yet to read. A cursor stays at the gateway that has
// made it, and its id says which node that is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "server/features/search/search_talk.h"
#include "server/search/search_reply.h"
#include "server/text/now.h"

namespace cartwheel::server {

// Writes rows as one reply, in slices.
class RowWriter {
 public:
  // The format and the rows must outlive this object. It takes `count` of the rows.
  RowWriter(const RowFormat& format, RowQueue& rows, uint64_t total, uint64_t count,
            resp::Protocol protocol);

  // Returns true when the reply is whole.
  bool Step(Budget& budget);
  std::string& bytes() { return bytes_; }

 private:
  const RowFormat& format_;
  RowQueue& rows_;
  uint64_t total_;
  uint64_t left_;
  std::string bytes_;
  resp::ReplyWriter reply_;
};

class Cursors {
 public:
  Cursors(cluster::NodeId self, uint64_t seed) : self_(self), random_state_(seed) {}

  static bool MayBeOf(uint64_t cursor, cluster::NodeId node);

  // Returns the id, or an error that names the limit.
  OrError<uint64_t> Add(std::string_view index, const SearchRequest& request, uint64_t total,
                        RowQueue rows, Now now);
  // Returns the reply. A cursor ends with its last row.
  std::string Answer(const AskCursor& question, Now now);
  void DropIdle(Now now);

  size_t size() const { return cursors_.size(); }
  size_t CountOf(std::string_view index) const;
  size_t memory_bytes() const;

 private:
  struct Cursor {
    std::string index;
    RowFormat format;
    SearchRequest::Cursor options;
    uint64_t total;
    RowQueue rows;
    int64_t used_us;
  };

  cluster::NodeId self_;
  uint64_t random_state_;
  std::map<uint64_t, Cursor> cursors_;
};

}  // namespace cartwheel::server
