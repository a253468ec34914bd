// Answers the reads of plain strings on one I/O thread, between two turns of the server.
//
// Several such objects may answer at once, but only while nothing else uses the server. So Answer
// changes nothing that they share. It counts in a tally of its own, which the next turn takes over.
//
// An answer is the one that the Dispatcher would give at that moment. A request that would need
// anything more, such as an error, a wait or the disk, is left to the Dispatcher.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cluster/replica/string_reader.h"
#include "server/client/session.h"
#include "server/core/read_requests.h"
#include "server/execute/executor.h"
#include "server/table/parts.h"

namespace cartwheel::server {

class ThreadReads {
 public:
  // The replies to one input have at most so many bytes of values. Flow control is the session's.
  static constexpr size_t kMostValueBytes = 256UL << 10;

  // Both arguments must outlive this object.
  ThreadReads(const Parts& parts, Executor& executor);

  // Appends the replies to the first requests to `replies`, and returns the bytes of these
  // requests. The session must have received all earlier input of its client, and its output must
  // have been sent. `now` is later than the requests.
  size_t Answer(Session& session, const ReadRequests& requests, Now now, std::string& replies);

  // Whether HandOver should come soon. If it does not, Answer will answer nothing.
  bool wants_hand_over() const { return tally_.names.size() >= kMostNameBytes / 2; }
  // For the server's own thread, before a turn: gives the tally to the server.
  void HandOver();

 private:
  static constexpr size_t kMostNameBytes = 1 << 20;

  // One call of Answer, and how far it has come.
  struct Pass {
    Session& session;
    const ReadRequests& requests;
    cluster::Time now;
    resp::ReplyWriter reply;
    int64_t lap_us;
    size_t answered = 0;  // requests
    size_t value_bytes = 0;
  };
  // A key that was read, and that the server has to hear of.
  struct Noted {
    cluster::Database database;
    bool is_use;             // for eviction
    uint64_t sample_weight;  // for the hot keys; 0 if it is no sample
    size_t name_end;         // in Tally::names
  };
  struct Counted {
    const Command* command;
    CommandStatistics statistics{};
  };
  struct Tally {
    cluster::Time now{};
    uint64_t inputs = 0;
    uint64_t input_bytes = 0;
    uint64_t output_bytes = 0;
    uint64_t hits = 0;
    uint64_t misses = 0;
    std::vector<Counted> commands{};
    std::vector<Noted> keys{};
    std::string names{};
  };

  bool IsServerReady() const;
  bool IsReady(const Session& session) const;
  void ListKeys(const Pass& pass);
  bool AnswerListed(Pass& pass);
  bool MayRun(const Session& session, const Command& command, Args args) const;
  bool MayShow(const Pass& pass, size_t key);
  void Count(const Session& session, const OpInput& input, const Command& command, int64_t took_us);

  const Parts& parts_;
  Executor& executor_;
  cluster::StringReader reader_;
  Tally tally_;
  uint64_t random_state_ = 1;
  // The rest is scratch, reused.
  std::vector<cluster::KeyRef> keys_;
  std::vector<size_t> keys_ends_;  // of each request, in `keys_`
  std::vector<size_t> indexes_;
  OperationRequest request_;
};

}  // namespace cartwheel::server
