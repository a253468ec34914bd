// Runs a read of several teams, or a batch of reads, so that it shows one moment.
//
// Each part is read where it is cheapest, and names the version of its keys. When all have
// answered, the versions are asked for again. If none has changed and no key has an intent, all
// values were there together between the two rounds. After two failures the read runs as a spanning
// block, which holds its keys. The parts of a batch at one node go there together
// (joined_reads.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "server/calls/gather.h"
#include "server/calls/joined_reads.h"
#include "server/calls/router.h"

namespace cartwheel::server {

class ValidatedReads {
 public:
  // All references must outlive this object.
  ValidatedReads(cluster::Node& node, Router& router, CallResults& results)
      : node_(node), router_(router), results_(results) {}

  // Runs one of the Router's attempts, whose keys have their present stored names in `args`.
  void Begin(uint64_t decision, Args args, cluster::Time now);
  void On(const ForValidation& part, Reply reply, cluster::Time now);

  bool HasAnyBefore(uint64_t decision) const {
    return !reads_.empty() && reads_.begin()->first < decision;
  }
  uint64_t failures() const { return failures_; }

 private:
  struct Part {
    const Command* command;
    CommandPart words;
    bool is_joined = false;  // in the present round
  };
  // A client's command, whose parts begin at `first_part`. It has one if `part_of_key` is empty.
  struct Whole {
    const Command* command;
    size_t first_part;
    size_t parts;
    std::vector<size_t> part_of_key{};
  };
  // The second round reads the parts that their nodes have left in the first.
  enum class Round : uint8_t { kJoined, kSingle, kConfirms };
  struct Read {
    KeptCommand kept;
    bool is_batch = false;
    int attempts = 0;
    std::vector<Whole> wholes;
    std::vector<Part> parts;
    std::vector<Reply> replies;    // of the parts; without bytes until they are read
    size_t missing = 0;            // replies of the present round
    bool awaits_own_part = false;  // this node's part had not run when the others were sent
    Round round = Round::kJoined;
    bool has_failed = false;
    uint64_t versions = 0;  // the sum of the first round, less that of the second
  };

  void Split(Read& read, const Command& command, Args args, const CallOptions& options);
  cluster::NodeId OnePeerFor(const Command& command, Args args);
  std::optional<size_t> PartOfTheMoment(const Read& read) const;
  void BeginAttempt(uint64_t id, Read& read, CallOptions options, cluster::Time now);
  void ReadJoined(uint64_t id, Read& read, const CallOptions& options, cluster::Time now);
  void ReadSingly(uint64_t id, Read& read, CallOptions options, cluster::Time now);
  static void TakeJoined(Read& read, size_t first, const Reply& reply);
  void Confirm(uint64_t id, Read& read, CallOptions options, cluster::Time now);
  static Reply Combine(Read& read, resp::Protocol protocol);
  void End(uint64_t id, Reply reply);

  cluster::Node& node_;
  Router& router_;
  CallResults& results_;
  std::map<uint64_t, Read> reads_;  // by their ids among the Router's attempts
  uint64_t numbers_ = 0;            // for LinePlace
  uint64_t failures_ = 0;
  std::vector<size_t> key_indexes_;      // scratch, reused
  std::vector<std::string_view> words_;  // scratch, reused
  JoinedReadsWriter joined_;             // scratch, reused
};

}  // namespace cartwheel::server
