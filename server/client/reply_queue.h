// All that a client is going to be sent, in the order of its requests.
//
// Most replies are made at once, and are written straight into the output. A reply that has to
// wait, for other nodes or for a key, reserves its place, and all replies behind it are pending
// too.
//
// Each reply stands behind a Position: the commit that it depends on. The driver takes the output
// only after that commit. If the commit fails, the reply becomes an error first.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_writer.h"
#include "server/stats/kept_args.h"
#include "server/table/command.h"

namespace cartwheel::server {

using ReplyId = uint64_t;
inline constexpr ReplyId kNoReply = 0;

struct Position {
  enum class RestsOn : uint8_t {
    kNothing,     // as PING: no commit can make the reply wrong
    kStoredData,  // it is wrong only if the turn could not read the disk
    kChanges,     // it shows or acknowledges changes of the turn
  };
  RestsOn rests_on = RestsOn::kNothing;
  uint64_t turn = 0;
};

// What the server keeps about a command until other nodes have answered it.
struct PendingCall {
  const Command* command = nullptr;  // nullptr if it is in the statistics already
  KeptArgs args{};
  int64_t began_us = 0;             // by the stopwatch
  std::vector<uint64_t> updates{};  // hashes of the keys that it changes after reading them
  std::vector<size_t> places{};     // of an MGET that repeats keys: calls/repeated_keys.h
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
  // Drops the reply and returns its bytes.
  std::string Take(size_t begin);

  // ---- a reply that comes later

  // A silent reply is waited for, but not sent.
  ReplyId Reserve(bool is_silent);
  // Begins an array whose elements are reserved one by one. No byte of it leaves before all are
  // filled, so nothing gets between them.
  void OpenArray(size_t elements, resp::Protocol protocol, bool is_silent);
  ReplyId ReserveElement();
  void Fill(ReplyId id, std::string bytes, Position position);

  // Returns nullptr unless the reply is reserved and not filled yet.
  PendingCall* CallOf(ReplyId id);
  bool IsElement(ReplyId id) const { return At(id).array != kNoReply; }
  ReplyId last_id() const { return next_id_ - 1; }
  size_t awaited() const { return awaited_; }  // replies that are reserved and not filled
  bool has_pending() const { return !pending_.empty(); }

  // ---- bytes that answer no request

  // Between these two calls a reply is being made, so pushes gather and follow behind it.
  void HoldPushes() { holds_pushes_ = true; }
  void ReleasePushes() {
    holds_pushes_ = false;
    if (!pushes_.empty()) AppendPushes();
  }
  bool holds_pushes() const { return holds_pushes_; }
  // Returns where a push is written. A push that looks like a reply, as in RESP2, must not overtake
  // the pending replies.
  std::string& PushOutput(bool looks_like_reply);
  // Adds bytes behind all replies. A failed commit leaves them as they are.
  void Append(std::string_view bytes);

  // ---- the commit

  // Moves the filled replies at the front to the output, which leaves after the commit of `turn`.
  // Returns false if one has to stay because it rests on the changes of a later turn.
  bool Advance(uint64_t turn);
  // The commit of `turn` has failed. `error`, a whole reply, replaces each reply that rests on its
  // changes, and with `of_read` each that rests on any data. Returns how many these were.
  size_t Fail(uint64_t turn, bool of_read, std::string_view error);
  // The output cannot become an error any more.
  void Committed() { on_data_.clear(); }

  // The driver takes bytes from here, after the commit.
  std::string& output() { return output_; }
  const std::string& output() const { return output_; }
  size_t unsent_bytes() const { return output_.size() + pushes_.size(); }

 private:
  // A whole reply in the output, or a whole element of an array.
  struct OnData {
    size_t begin;
    size_t end;
    Position::RestsOn rests_on;
  };
  struct Pending {
    bool is_filled = false;
    bool is_silent = false;
    ReplyId array = kNoReply;  // whose element it is
    size_t missing = 0;        // of the head of an array: the elements that are not filled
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
  std::vector<OnData> on_data_;  // of this turn
  std::deque<Pending> pending_;
  ReplyId next_id_ = 1;
  ReplyId open_array_ = kNoReply;
  size_t awaited_ = 0;
  std::string pushes_;
  bool holds_pushes_ = false;
};

}  // namespace cartwheel::server
