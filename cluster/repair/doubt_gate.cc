#include "cluster/repair/doubt_gate.h"

#include <string_view>

namespace cartwheel::cluster {

// A message that is encoded already. Peers::Send finds its AppendFrame by this namespace.
struct HeldFrame {
  std::string_view bytes;

  friend bool AppendFrame(const HeldFrame& frame, std::string& out) {
    out += frame.bytes;
    return true;
  }
};

void DoubtGate::Release() {
  std::erase_if(held_, [this](const Held& held) {
    if (!doubts_.HaveEnded(held.partition, held.doubt)) return false;
    const HeldFrame frame{held.frame};
    held.is_of_turn ? peers_.Send(held.to, frame) : peers_.SendAnyway(held.to, frame);
    return true;
  });
}

void DoubtGate::Discard(Partition partition) {
  std::erase_if(held_, [partition](const Held& held) { return held.partition == partition; });
}

void DoubtGate::PeerDown(NodeId peer) {
  std::erase_if(held_, [peer](const Held& held) { return held.to == peer; });
}

void DoubtGate::Committed(bool committed) {
  if (!committed) std::erase_if(held_, [](const Held& held) { return held.is_of_turn; });
  for (Held& held : held_) held.is_of_turn = false;
}

}  // namespace cartwheel::cluster
