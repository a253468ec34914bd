// Search as one part of the server (docs/internals/search-design.md). It hands the inputs of the
// turn to the classes of this folder, and shares the turn's time out among them. Without an index
// it does nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "server/invoke/turn_part.h"
#include "server/table/parts.h"

namespace cartwheel::cluster {
struct SearchTalk;
}

namespace cartwheel::server {

struct SearchState;
class Server;

class Search final : public TurnPart {
 public:
  // All that the arguments refer to must outlive this object.
  Search(Server& server, const CoreParts& core);
  ~Search() override;

  // For the handlers.
  SearchState& state() { return *state_; }

  // Whether an index that this node had at its start is not built yet.
  bool is_starting() const;
  struct Figures {
    std::string name;
    uint64_t documents;  // on this node
    uint64_t memory_bytes;
    double share_built;
    uint64_t stale_keys;
    uint64_t unlinked_vectors;
  };
  std::vector<Figures> FiguresOfIndexes() const;
  uint64_t memory_limit() const;
  // Returns the commands that create all indexes, and then their aliases.
  std::vector<std::vector<std::string>> Definitions() const;
  // The simulator makes slices short, with a pause between them, so that faults fall into searches.
  void SetSlices(int64_t slice_ns, int64_t pause_us);

  void On(cluster::NodeId peer, const cluster::SearchTalk& talk, Now now);
  void PeerUp(cluster::NodeId peer, Now now) override;
  void PeerDown(cluster::NodeId peer, Now now) override;
  bool HoldIfNeeded(Session& session, const Command& command, Now now) override;
  void Tick(Now now) override;
  int64_t NextDeadline() const override { return next_us_; }
  void Inspect(Now now) override;
  void BeforeCommit(Now now) override;
  void AfterCopies(const storage::Error* failure, Now now) override;
  void EndTurn(bool has_own_replies, Now now) override;

 private:
  bool MustWait(const Session& session, const Command& command) const;
  void DropAll(Now now);

  std::unique_ptr<SearchState> state_;
  bool holds_clients_ = false;  // some may have to wait
  bool has_held_ = false;
  int64_t pause_us_ = 0;
  int64_t next_slice_us_ = 0;
  int64_t next_us_ = INT64_MAX;
};

}  // namespace cartwheel::server
