// The commands that a Redis replica gets behind its snapshot.
//
// A cluster has no single order of writes that could be passed on. So each key that has changed is
// read again, and sent whole: RESTORE, or DEL. The replica has the key right once it was read after
// its last change, whatever the snapshot held. Of a large collection that this node owns, only the
// items that have changed are sent (key_mirrors.h).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "cluster/replica/change_feed.h"
#include "server/features/transfer/dirty_keys.h"
#include "server/features/transfer/key_mirrors.h"
#include "server/text/now.h"

namespace cartwheel::server {

class ReplicaStream {
 public:
  // The dialer outlives it.
  ReplicaStream(Dialer& dialer, KeyMirrors mirrors);

  void Note(StoredKey key) { dirty_.Add(std::move(key)); }
  void Note(const cluster::KeyEvent& event);
  // The functions are read again before it is idle.
  void NoteFunctions() { wants_functions_ = true; }

  // Returns the next bytes. With `is_urgent` large keys do not rest.
  std::string Work(Now now, bool is_urgent);
  // Returns the command to which the replica answers with its offset at once.
  std::string AskForOffset();

  uint64_t offset() const { return offset_; }  // the bytes so far
  size_t waiting_keys() const { return dirty_.size() + reading_; }
  bool is_close() const;  // to having sent all but the keys that rest
  bool is_idle() const;
  const std::string& error() const { return error_; }  // it is final

 private:
  void BeginRound(Now now, bool is_urgent, std::string& out);
  bool AppendFromMirror(const StoredKey& key, Now now, std::string& out);
  void Append(const DumpedKey& key, std::string& out);
  void Select(cluster::Database database, std::string& out);
  void FollowFunctions(Now now, std::string& out);

  SourceMap map_;
  KeyReader reader_;
  SourceClient client_;
  KeyMirrors mirrors_;
  DirtyKeys dirty_{/*bytes_per_us=*/10};
  size_t reading_ = 0;
  std::set<std::optional<cluster::Database>> flushed_;  // nullopt: all
  std::optional<cluster::Database> selected_;
  bool wants_functions_ = false;
  std::string functions_;  // as they were sent last
  int64_t beat_at_us_ = 0;
  uint64_t offset_ = 0;
  std::string error_;
};

}  // namespace cartwheel::server
