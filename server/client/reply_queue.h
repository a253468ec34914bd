// The replies and pushes that one client has yet to be sent, in the order of its requests.
//
// Most replies are made at once, and are written straight into the output. A reply that has to
// wait, for other nodes or for a key, reserves its place, and all replies behind it are pending
// too.
//
// Each reply has a Position: the commit that it depends on. The event loop sends the output only
// after that commit. If the commit fails, the reply is replaced with an error before it is sent.
#pragma once

#include <boost/container/deque.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/value.h"
#include "resp/reply_writer.h"
#include "server/stats/kept_args.h"
#include "server/table/command.h"

namespace cartwheel::server {

using ReplyId = uint64_t;
inline constexpr ReplyId kNoReply = 0;

struct Position {
  enum class RestsOn : uint8_t {
    kNothing,     // the reply uses no data, like that of PING
    kStoredData,  // the reply shows committed data, and fails only if a disk read failed
    kChanges,     // the reply shows or acknowledges uncommitted changes of the turn
  };
  RestsOn rests_on = RestsOn::kNothing;
  uint64_t turn = 0;
};

// What the server keeps about a command until other nodes have answered it.
struct PendingCall {
  const Command* command = nullptr;  // nullptr if the reply is not to be counted in the statistics
  KeptArgs args{};
  int64_t began_us = 0;  // by Telemetry's stopwatch
  // For an MGET that repeats keys: which fetched value each argument gets (calls/repeated_keys.h).
  std::vector<size_t> places{};
  // For an EXEC with SELECT: the client's database afterwards, if the transaction has run.
  std::optional<cluster::Database> selects{};
  bool holds_lines = false;  // for an EXEC: Monitors::HoldTransaction was called
};

class ReplyQueue {
 public:
  // ---- a reply that is made at once: Begin, write it, then End or Drop

  size_t Begin() const { return output_.size(); }
  resp::ReplyWriter writer(resp::Protocol protocol) { return {output_, protocol}; }
  std::string_view WrittenSince(size_t begin) const {
    return std::string_view(output_).substr(begin);
  }
  void End(size_t begin, Position position) {
    if (output_.size() == begin) return;
    if (!pending_.empty()) return Fill(Reserve(false), Take(begin), position);
    if (position.rests_on != Position::RestsOn::kNothing)
      on_data_.push_back({begin, output_.size(), position.rests_on});
  }
  void Drop(size_t begin) { output_.resize(begin); }
  // Removes the reply that was written from offset `begin` on, and returns its bytes.
  std::string Take(size_t begin);

  // ---- a reply that comes later

  // Reserves a place for a reply that Fill supplies later. A silent reply (CLIENT REPLY OFF or
  // SKIP) is waited for, but not sent.
  ReplyId Reserve(bool is_silent);
  // Reserves a place that sends nothing. Until it is filled, the replies and pushes after it wait.
  ReplyId ReserveBarrier() { return barrier_ = Reserve(true); }
  // The same within the open array, which has to lack an element still.
  ReplyId ReserveBarrierInArray();
  bool ends_with_barrier() const { return barrier_ == last_id(); }
  // The pushes after the latest reply wait for it in the same way.
  void MakeLastBarrier() { barrier_ = last_id(); }
  bool has_barrier() const { return barrier_ >= first_id(); }
  // Begins an array reply, as for EXEC, whose elements are reserved one by one. No part of it is
  // sent until all elements are filled, so no push can get between them.
  void OpenArray(size_t elements, resp::Protocol protocol, bool is_silent);
  ReplyId ReserveElement();
  void Fill(ReplyId id, std::string bytes, Position position);

  // Returns the call that waits for this reply, or nullptr if the reply is filled or unknown.
  PendingCall* CallOf(ReplyId id);
  bool IsElement(ReplyId id) const { return At(id).array != kNoReply; }
  bool IsPending(ReplyId id) const { return id >= first_id(); }  // not in the output yet
  ReplyId last_id() const { return next_id_ - 1; }
  size_t awaited() const { return awaited_; }  // replies that are reserved and not filled
  bool has_pending() const { return !pending_.empty(); }

  // ---- pushes, such as published messages, and other bytes that answer no request

  // Call these two around the writing of a reply. Pushes that arrive in between are buffered, and
  // appended after the reply.
  void HoldPushes() { holds_pushes_ = true; }
  void ReleasePushes() {
    holds_pushes_ = false;
    if (!pushes_.empty()) AppendPushes();
  }
  bool holds_pushes() const { return holds_pushes_; }
  // Returns where a push is written. A push that looks like a reply, as in RESP2, must not overtake
  // the pending replies.
  std::string& PushOutput(bool looks_like_reply);
  // Appends bytes after all replies so far. A failed commit never replaces them with an error.
  void Append(std::string_view bytes);

  // ---- the commit

  // Moves the filled replies at the front to the output, which leaves after the commit of `turn`.
  // Returns false if one has to stay because it rests on the changes of a later turn.
  bool Advance(uint64_t turn);
  // Call when the commit of `turn` has failed. Replaces each reply that depends on the turn's
  // changes with `error`, an encoded reply. With `of_read` (a disk read failed) it also replaces
  // the turn's replies that show stored data. Returns the number of replaced replies.
  size_t Fail(uint64_t turn, bool of_read, std::string_view error);
  // Call after the turn's commit. From then on Fail cannot replace replies in the output.
  void Committed() { on_data_.clear(); }

  // The bytes to send. The event loop takes them after the commit.
  std::string& output() { return output_; }
  const std::string& output() const { return output_; }
  size_t unsent_bytes() const { return output_.size() + pushes_.size(); }

 private:
  // The range in output_ of a reply, or of an element of EXEC's reply, that Fail may replace.
  struct OnData {
    size_t begin;
    size_t end;
    Position::RestsOn rests_on;
  };
  struct Pending {
    bool is_filled = false;
    bool is_silent = false;
    ReplyId array = kNoReply;  // for an element: the id of its array's header
    size_t missing = 0;        // for an array's header: the number of unfilled elements
    Position position{};
    std::string bytes{};
    PendingCall call{};
  };

  ReplyId first_id() const { return next_id_ - pending_.size(); }
  const Pending& At(ReplyId id) const;
  Pending& At(ReplyId id);
  ReplyId Add(Pending pending);
  void AppendPushes();

  std::string output_;
  std::vector<OnData> on_data_;  // this turn's replies in output_ that depend on data
  // A std::deque would allocate for each of these.
  boost::container::deque<Pending, void,
                          boost::container::deque_options_t<boost::container::block_size<8>>>
      pending_;
  ReplyId next_id_ = 1;
  ReplyId open_array_ = kNoReply;
  ReplyId barrier_ = kNoReply;  // the latest one
  size_t awaited_ = 0;
  std::string pushes_;
  bool holds_pushes_ = false;
};

}  // namespace cartwheel::server
