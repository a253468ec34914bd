// A Replica that keeps the buffers of its last read and its last write, so that a test can look at
// them in one line.
#pragma once

#include <expected>
#include <utility>

#include "cluster/replica/replica.h"

namespace cartwheel::cluster {

class KeptReplica : public Replica {
 public:
  static std::expected<KeptReplica, storage::Error> Open(storage::Engine& engine,
                                                         const Options& options) {
    auto opened = Replica::Open(engine, options);
    if (!opened) return std::unexpected(opened.error());
    return KeptReplica(*std::move(opened));
  }

  Shown Read(const KeyRef& ref, int64_t now_ms) { return Load(ref, now_ms, loaded); }
  std::expected<const Container*, ContainerFault> ReadContainer(const KeyRef& ref) {
    return LoadContainer(ref, loaded);
  }
  // Returns whether the change is visible.
  bool Write(const KeyRef& ref, const Change& change, int64_t now_ms, const Seen* seen = nullptr) {
    Replica::Write(ref, {&change, 1}, {.now_ms = now_ms, .seen = seen}, loaded, effect);
    return effect.is_visible;
  }

  Loaded loaded;
  Effect effect;

 private:
  explicit KeptReplica(Replica opened) : Replica(std::move(opened)) {}
};

}  // namespace cartwheel::cluster
