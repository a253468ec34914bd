// Turns what a source holds and does into requests to this server. An import is a client like any
// other, so quorums, limits and the log apply to it.
//
// A command is run here later than at its source, and its key may have expired meanwhile. So the
// loader remembers which keys expire when.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "server/features/transfer/rdb_parser.h"
#include "server/features/transfer/replayed_command.h"
#include "server/features/transfer/source_slots.h"
#include "server/features/transfer/tally.h"
#include "server/features/transfer/write_queue.h"
#include "server/table/command.h"

namespace cartwheel::cluster {
class LargeCollectionCache;
}

namespace cartwheel::server {

class Loader {
 public:
  enum class Source : uint8_t {
    kSnapshot,  // no commands follow
    kHistory,   // an append-only file: expiries are put off until Finish
    kLive,      // keys in doubt are copied again at the cutover
    kCopies,    // whole keys from a running source
  };
  // The nodes that get the writes.
  struct Target {
    bool is_cluster = false;
    int owners = 1;  // the cluster's N
  };
  // Takes the keys whose writes the loader must leave alone.
  class Detour {
   public:
    // The source has changed this key. Returns true if that is seen to elsewhere.
    virtual bool Takes(const StoredKey& key) = 0;
    // The same for a key that it would not take by itself.
    virtual void Take(const StoredKey& key) = 0;
    // The source has changed keys of these slots without naming them.
    virtual void LoseTrack(const SlotSet& slots, bool may_have_new_keys) = 0;
    // Whether it takes no key so far, and only this loader writes.
    virtual bool ReplaysAll() const = 0;
    // The source has run a command that may have changed an index or an alias.
    virtual void NoteIndexCommand(Args command) = 0;

   protected:
    ~Detour() = default;
  };

  // It first asks whether this server has keys. Nothing is to be added before queue() is settled.
  // The tally outlives it.
  Loader(Source source, int databases, Tally& tally);

  // `large` has the large collections that this node has used lately. It outlives the loader.
  void SetTarget(Target target, cluster::LargeCollectionCache& large);
  void SetDetour(Detour* detour) { detour_ = detour; }
  // The source is one primary of a Redis Cluster. Unless `of_other_imports`, there is a detour.
  void ExpectOtherPrimaries(bool of_other_imports) {
    others_ = of_other_imports ? Others::kOfOtherImports : Others::kOfThisImport;
  }
  // Files are read once more. With `only_deletes` each key that they name is deleted. Otherwise
  // only the keys in `wanted` are written, if there are any.
  void BeginAgain(bool only_deletes, std::set<StoredKey> wanted);
  // A replica passes its master's stream on without a new SELECT. Files always begin with one.
  void BeginStream(uint64_t database);

  // Returns false after it has failed the queue.
  bool HasDatabase(uint64_t database);
  // Of a snapshot.
  void Put(const RdbPiece& piece, int64_t now_ms);
  // Replaces the key with what DUMP has given. An empty payload deletes it.
  void PutDump(const StoredKey& key, std::string_view payload, std::optional<int64_t> expire_at,
               int64_t now_ms);
  void LoadFunction(std::string_view code);
  // Only while queue() is settled. Commands that change anything but keys and functions are not
  // run.
  void Run(Args args, int64_t now_ms);
  // Gives keys the expiry that was put off. Returns true once all writes are done.
  bool Finish();

  WriteQueue& queue() { return queue_; }
  const WriteQueue& queue() const { return queue_; }

 private:
  using Write = WriteQueue::Write;

  enum class Others : uint8_t { kNone, kOfThisImport, kOfOtherImports };

  bool has_commands() const { return source_ == Source::kHistory || source_ == Source::kLive; }
  bool IsTaken(const StoredKey& key);
  bool AreTaken(const Write& write);
  void Store(const RdbPiece& piece, StoredKey key, int64_t now_ms);
  void Delete(const StoredKey& key);
  void PutWhole(const RdbPiece& piece, StoredKey key, const std::string& expiry);
  void PutItems(const RdbPiece& piece, const StoredKey& key, int64_t now_ms);
  void LeaveOutKey(const RdbPiece& piece, const StoredKey& key);
  void LeaveOutCommand(Args args);
  bool RunWithoutKeys(Args args);
  void RunFunctionCommand(Args args);
  void RunIndexCommand(Args args);
  void Flush(Args args);
  void SwapDatabases(Args args);
  void RunOnKeys(ReplayedCommand& replayed, int64_t now_ms);
  Write::Grouping GroupingOf(const Command& command, const Write& write) const;
  Write WriteOf(const Command& command, Args args);
  std::string NoteExpiry(const StoredKey& key, int64_t at_ms, int64_t now_ms);
  std::string NoteFieldExpiry(const StoredKey& key, Args fields, int64_t at_ms, int64_t now_ms);
  void FollowFieldExpiries(const Command& command, ReplayedCommand& replayed, Write& write,
                           int64_t now_ms);
  void FollowExpiry(const Command& command, const Write& write);

  Source source_;
  uint64_t databases_;
  cluster::Database database_ = 0;  // of the commands
  Tally& tally_;
  Target target_;
  cluster::LargeCollectionCache* large_ = nullptr;  // is set unless the target is kAlone
  Detour* detour_ = nullptr;
  Others others_ = Others::kNone;
  bool only_deletes_ = false;
  std::set<StoredKey> wanted_;
  WriteQueue queue_;
  // The expiry that each key got last, which it may have lost since. 0: the key was left out.
  boost::unordered_flat_map<StoredKey, int64_t, KeyHash> expiries_;
  KeyMap<std::map<std::string, int64_t, std::less<>>> field_expiries_;  // the same of fields
  std::vector<std::pair<StoredKey, int64_t>> put_off_;                  // during Finish
};

}  // namespace cartwheel::server
