// The reads of a batch that go to one node travel as one call, kJoinedReads. That node answers at
// once those which its leases cover. It leaves the others to the gateway, which sends them singly.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/byte_fields.h"
#include "server/calls/read_phase.h"

namespace cartwheel::server {

// Makes the arguments of kJoinedReads.
class JoinedReadsWriter {
 public:
  JoinedReadsWriter() { Clear(); }

  void Clear();
  // `args` must stay valid until the next Clear.
  void Add(const Command& command, Args args);
  // The result is valid until the next call.
  Args Finish();

 private:
  std::string program_;
  std::string count_;
  std::vector<std::string_view> args_;
  std::vector<size_t> key_indexes_;  // scratch, reused
};

class JoinedReadsService {
 public:
  // Once the replies have this size, the remaining reads are left. Singly they have a line's
  // credit.
  static constexpr size_t kMostReplyBytes = 1UL << 20;

  // Both references must outlive this object.
  JoinedReadsService(cluster::Replica& store, ReadPhase& reads) : store_(store), reads_(reads) {}

  // Fills `result`, whose reply has to wait for the entries in `shown`. `seen` is as for
  // ReadPhase::ReadForPeer.
  void Answer(Args args, const CallOptions& options, const cluster::SeenOfKeys& seen,
              cluster::Time now, CallResult& result, ShownEntries& shown);

 private:
  cluster::Replica& store_;
  ReadPhase& reads_;
  std::vector<cluster::KeyRef> keys_;    // scratch, reused
  std::vector<std::string_view> words_;  // scratch, reused
};

// Takes the reply to kJoinedReads apart. If that is an error, all reads are left.
class JoinedRepliesReader {
 public:
  // `joined` must outlive this object.
  explicit JoinedRepliesReader(const Reply& joined)
      : reader_(joined.summary.is_error() ? "" : std::string_view(joined.bytes)),
        uncommitted_(joined.uncommitted) {}

  // Returns the reply to the next read, or nullopt if that was left.
  std::optional<Reply> Next();

 private:
  cluster::ByteReader reader_;
  bool uncommitted_;
};

}  // namespace cartwheel::server
