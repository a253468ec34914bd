// The part of a spanning block at the coordinator of one team: the keys that it holds there, and
// its changes of them. A branch lives in memory, and is valid only while its keys stay unchanged.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/blocks/spanning/formats.h"
#include "server/calls/holds.h"
#include "server/execute/executor.h"
#include "server/execute/key_view.h"

namespace cartwheel::server {

class Branch {
 public:
  // All references must outlive this object. Keys expire by the time `began`, as in any script.
  Branch(cluster::Replica& replica, Executor& executor, Holds& holds, const Holds::Holder& holder,
         cluster::Time began)
      : replica_(replica), executor_(executor), holds_(holds), holder_(holder), began_(began) {}
  ~Branch();
  Branch(const Branch&) = delete;
  Branch& operator=(const Branch&) = delete;

  void SetNoTouch(bool no_touch) { no_touch_ = no_touch; }
  void Hold(std::span<const cluster::KeyRef> keys);
  Reply Run(const Action& action);
  // Both return the values of intents, each with its key: one for each of keys(), or only for the
  // flush keys. No action may follow.
  using KeyIntents = std::vector<std::pair<cluster::KeyRef, std::string>>;
  KeyIntents Intents(std::string_view outcome, Ordering ordering);
  KeyIntents IntentsOfFlush(std::string_view outcome) const;

  const std::vector<StoredKey>& keys() const { return keys_; }
  // Returns those of keys() that are a client's, and that the branch has only read. No action may
  // follow.
  std::vector<StoredKey> UnchangedKeys() const;
  cluster::DatabaseSet flushed() const { return flushed_; }
  bool has_changes() const { return view_.has_changes() || flushed_.any(); }
  KeyView& view() { return view_; }
  int64_t began_ms() const { return began_.unix_ms; }

 private:
  cluster::Replica::Shown Load(const cluster::KeyRef& ref);
  Reply RunCommand(const Action& action);
  void DeleteIn(cluster::DatabaseSet databases, const cluster::KeyRef& ref);
  Reply Export(const cluster::KeyRef& ref, bool with_siblings);
  Reply Import(const cluster::KeyRef& ref, std::string_view bytes);
  cluster::Change WholeString(const cluster::KeyRef& ref, std::span<const cluster::Change> changes);
  cluster::Seen SeenOf(const cluster::KeyRef& ref);

  cluster::Replica& replica_;
  Executor& executor_;
  Holds& holds_;
  Holds::Holder holder_;
  cluster::Time began_;
  bool no_touch_ = false;
  std::vector<StoredKey> keys_;
  cluster::DatabaseSet flushed_;
  Refill refill_;
  KeyView view_{replica_};
  cluster::Loaded loaded_;  // scratch, reused
};

}  // namespace cartwheel::server
