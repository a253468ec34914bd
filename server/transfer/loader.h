// Turns what a source holds and does into requests to this server. An import is a client like any
// other, so quorums, limits and the log apply to it.
//
// A command is run here later than at its source, and its key may have expired meanwhile. So the
// loader remembers which keys expire when.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "server/table/command.h"
#include "server/transfer/rdb_parser.h"
#include "server/transfer/replayed_command.h"
#include "server/transfer/write_queue.h"

namespace cartwheel::server {

class Loader {
 public:
  enum class Source : uint8_t {
    kSnapshot,  // no commands follow
    kHistory,   // an append-only file: expiries are put off until Finish
    kLive,      // keys in doubt are copied again at the cutover
  };
  struct Counts {
    uint64_t keys = 0;  // of the snapshot, with those that are left out
    uint64_t commands = 0;
    std::map<std::string, uint64_t> left_out;  // by "keys_array", "commands_vadd" ...
  };

  // It first asks whether this server has keys. Nothing is to be added before queue() is settled.
  Loader(Source source, int databases);

  // The source is one primary of a Redis Cluster, and other imports bring the keys of the others.
  void ExpectOtherSources() { has_other_sources_ = true; }
  // A replica passes its master's stream on without a new SELECT. Files always begin with one.
  void BeginStream(uint64_t database);

  // `again`: the key is in doubt, and stays so.
  void Put(const RdbPiece& piece, int64_t now_ms, bool again = false);
  void Delete(const StoredKey& key);
  void LoadFunction(std::string_view code);
  // Only while queue() is settled. Commands that change anything but keys and functions are not
  // run.
  void Run(Args args, int64_t now_ms);
  // Gives keys the expiry that was put off. Returns true once all writes are done.
  bool Finish();

  WriteQueue& queue() { return queue_; }
  const WriteQueue& queue() const { return queue_; }
  const Counts& counts() const { return counts_; }

 private:
  using Write = WriteQueue::Write;

  bool HasDatabase(uint64_t database);
  void PutWhole(const RdbPiece& piece, StoredKey key, const std::string& expiry);
  void PutItems(const RdbPiece& piece, const StoredKey& key, int64_t now_ms);
  void LeaveOutKey(const RdbPiece& piece, const StoredKey& key, bool again);
  void LeaveOutCommand(Args args);
  void CountLeftOut(std::string what, const std::string& first);
  bool RunWithoutKeys(Args args);
  void RunOnKeys(ReplayedCommand& replayed, int64_t now_ms);
  Write WriteOf(const Command& command, Args args);
  std::string NoteExpiry(const StoredKey& key, int64_t at_ms, int64_t now_ms);
  std::string NoteFieldExpiry(const StoredKey& key, Args fields, int64_t at_ms, int64_t now_ms);
  void FollowFieldExpiries(const Command& command, ReplayedCommand& replayed, Write& write,
                           int64_t now_ms);
  void FollowExpiry(const Command& command, const Write& write);

  Source source_;
  uint64_t databases_;
  cluster::Database database_ = 0;  // of the commands
  bool has_other_sources_ = false;
  WriteQueue queue_;
  Counts counts_;
  // The expiry that each key got last, which it may have lost since. 0: the key was left out.
  boost::unordered_flat_map<StoredKey, int64_t> expiries_;
  KeyMap<std::map<std::string, int64_t, std::less<>>> field_expiries_;  // the same of fields
  std::vector<std::pair<StoredKey, int64_t>> put_off_;                  // during Finish
};

}  // namespace cartwheel::server
