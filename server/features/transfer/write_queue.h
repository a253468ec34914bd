// The requests of an import on their way to this server, and what follows from their replies.
//
// A request that can be repeated is repeated while the cluster refuses it. Any other write that
// fails leaves its keys *in doubt*: they may differ from the source's. So does a write that comes
// after its key has expired here, or that uses a key in doubt. A write that replaces a key ends the
// doubt.
//
// A write that got UNCERTAIN may show later, and a write that has not seen it does not replace it.
// So its keys are *uncertain* until a read of all their owners has succeeded, and in doubt then.
//
// In a cluster each command on a collection waits for the one before it, and for two round trips.
// So changes gather while earlier requests are under way, and those of one collection, or of keys
// that commands such as RPOPLPUSH join, leave as one transaction, a *group*. Changes of the same
// key keep their order; those of different keys do not.
#pragma once

#include <boost/container/small_vector.hpp>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "server/client/key_map.h"
#include "server/features/transfer/talk.h"

namespace cartwheel::server {

class WriteQueue {
 public:
  struct Write {
    enum class Kind : uint8_t {
      kSetting,  // has to succeed at once
      kSize,     // DBSIZE; can be repeated
      kValue,    // can be repeated, and no other request under way has its key
      kChange,
      kProbe,  // reads an uncertain key
    };
    enum class Grouping : uint8_t {
      kNever,
      kJoins,      // about its one key, of any type
      kOpens,      // about one collection, or about two keys; it joins too
      kClosesAll,  // it uses keys that it does not name
    };
    Kind kind = Kind::kChange;
    cluster::Database database = 0;
    boost::container::small_vector<StoredKey, 1> keys{};
    bool replaces = false;
    int64_t good_until_ms = INT64_MAX;  // when the first of its keys expires
    Grouping grouping = Grouping::kNever;
    bool may_find_other_type = false;  // then it has nothing to do
  };

  // What a change that fails leaves in doubt. Otherwise it ends the import.
  enum class Doubts : uint8_t { kOfPassingErrors, kOfAllErrors };
  explicit WriteQueue(Doubts doubts) : takes_all_doubts_(doubts == Doubts::kOfAllErrors) {}

  // Changes are gathered and grouped from now on. `owners` is the cluster's N.
  void UseCluster(int owners) { owners_ = owners; }
  void Add(Write write, Args args);
  void Add(Write write, std::initializer_list<std::string_view> args) {
    Add(std::move(write), Args(args.begin(), args.size()));
  }
  // The requests so far bring the source's stream to this offset.
  void Mark(uint64_t offset);
  // The first reason stays.
  void Fail(std::string why) {
    if (error_.empty()) error_ = std::move(why);
  }

  std::string TakeRequests(int64_t now_us);
  void OnReplies(std::string_view bytes, int64_t now_ms);

  bool has_room() const;
  bool is_idle() const { return commands_ == 0 && refused_.empty(); }
  // No request can be repeated any more, so later ones keep their order.
  bool is_settled() const { return repeatable_ == 0; }
  bool found_keys() const { return found_keys_; }  // by DBSIZE
  uint64_t offset() const { return offset_; }      // up to which all replies are here
  const std::set<StoredKey>& doubts() const { return doubts_; }
  std::set<StoredKey> TakeDoubts() { return std::exchange(doubts_, {}); }
  size_t uncertain_keys() const { return uncertain_.size(); }
  const std::string& error() const { return error_; }

 private:
  struct Sent {
    Write write;
    std::string request{};
    int attempts = 0;
    uint64_t offset = 0;
    size_t commands = 1;  // more: it is a group
  };

  Sent Prepare(Write write, Args args);
  void Count(const Sent& sent);
  void Gather(Sent sent);
  std::optional<size_t> GroupFor(const Write& write) const;
  void SendGathered();
  void Send(Sent sent);
  void SendProbes(int64_t now_us);
  void SettleProbe(const StoredKey& key, bool failed);
  std::optional<FlatReply> NextReplyOfGroup(size_t commands);
  void Settle(Sent& sent, const FlatReply& reply, int64_t now_ms);
  bool IsInDoubt(const Write& write) const;
  void FollowDoubts(const Write& write, bool failed, int64_t now_ms);

  bool takes_all_doubts_;
  std::optional<int> owners_;  // in a cluster
  std::vector<Sent> gathered_;
  boost::unordered_flat_map<StoredKey, size_t, KeyHash> open_groups_;  // their places in gathered_
  std::string requests_;
  IncomingReplies replies_;
  size_t group_replies_ = 0;  // that the first of sent_ has had
  std::string group_error_;   // the first among them
  std::deque<Sent> sent_;
  std::vector<Sent> refused_;
  int64_t repeat_at_us_ = 0;
  size_t commands_ = 0;  // of gathered_ and sent_
  size_t bytes_ = 0;     // of the same
  size_t repeatable_ = 0;
  cluster::Database selected_ = 0;
  bool found_keys_ = false;
  uint64_t offset_ = 0;
  std::set<StoredKey> doubts_;
  std::set<StoredKey> uncertain_;
  bool has_probe_failed_ = false;
  int64_t probe_at_us_ = 0;
  std::string error_;
};

}  // namespace cartwheel::server
