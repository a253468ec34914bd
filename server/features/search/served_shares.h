// The shares that this node works on for other gateways. An answer leaves after a commit, in
// pieces.
#pragma once

#include <cstdint>
#include <list>
#include <optional>

#include "server/features/search/share.h"

namespace cartwheel::server {

class ServedShares {
 public:
  // `parts` must outlive this object.
  explicit ServedShares(const SearchParts& parts) : parts_(parts) {}

  void On(cluster::NodeId from, const AskShare& question, Now now);
  void On(cluster::NodeId from, const CancelSearch& cancel);
  void PeerDown(cluster::NodeId peer);

  // The shares take turns.
  void Work(Budget& budget, Now now);
  void Committed(bool has_failed);
  bool empty() const { return shares_.empty(); }
  // Whether Work or Committed has something to do at once.
  bool has_work() const;

 private:
  struct Served {
    cluster::NodeId gateway;
    TellShare head;
    std::optional<SearchRequest> request{};
    std::optional<Share> share{};
    std::optional<ShareAnswer> answer{};
    bool is_uncommitted = true;  // the answer was made in this turn
  };

  bool HasRoom(const Served& served) const;
  bool SendPiece(Served& served);

  const SearchParts& parts_;
  std::list<Served> shares_;
};

}  // namespace cartwheel::server
