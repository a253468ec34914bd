// A replica's end of Redis's replication protocol: the handshake, a snapshot, then commands.
//
// After a lost connection it goes on where it was. If the source cannot do that, it offers a second
// snapshot, which does not say which keys were deleted meanwhile. The owner decides on that.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>

#include "server/features/transfer/source_link.h"
#include "server/features/transfer/source_reader.h"
#include "server/text/now.h"

namespace cartwheel::server {

class ReplicaLink {
 public:
  // Both references outlive it. A failure goes to the loader's queue.
  ReplicaLink(Dialer& dialer, SourceAddress address, Loader& loader)
      : dialer_(dialer), address_(std::move(address)), loader_(loader) {}

  // Without `reads` it only keeps the connection alive. Returns true if more can be done at once.
  bool Work(Now now, bool reads);

  // Another server has taken the source's place.
  void MoveTo(SourceAddress address);
  // A source that has never accepted it is tried again too.
  void BePatient() { is_patient_ = true; }
  // The replication id of a second snapshot, which waits for TakeOffered; or "".
  const std::string& offered() const { return offered_; }
  void TakeOffered();

  // The error with which the source forbids replicas, or "". It is final.
  const std::string& refusal() const { return refusal_; }
  bool is_accepted() const { return is_accepted_; }
  bool is_streaming() const { return stage_ == Stage::kStream; }
  bool has_snapshot() const { return has_snapshot_; }      // all of it is stored here
  const std::string& history() const { return history_; }  // the replication id
  // The source's offset up to which its commands are done here.
  uint64_t offset() const {
    return first_offset_ + std::max(loader_.queue().offset(), earlier_bytes_) - earlier_bytes_;
  }
  // Why the connection is lost; empty while it is not.
  const std::string& trouble() const { return trouble_; }

 private:
  // What it waits for.
  enum class Stage : uint8_t { kTime, kLogin, kAbilities, kVersion, kSync, kOffer, kSize, kStream };

  void Shake(Now now);
  void OnLine(const std::string& line, Now now);
  void OnSync(const std::string& line);
  bool Stream(Now now, bool reads);
  void Acknowledge(Now now);
  void Lose(const std::string& why, Now now);

  Dialer& dialer_;
  SourceAddress address_;
  Loader& loader_;
  DialledLink link_;
  Stage stage_ = Stage::kTime;
  SourceReader reader_;
  std::string history_;
  uint64_t first_offset_ = 0;
  uint64_t earlier_bytes_ = 0;  // of the commands before the last snapshot
  std::string offered_;
  uint64_t offered_offset_ = 0;
  int lost_snapshots_ = 0;
  uint64_t told_offset_ = 0;
  bool is_accepted_ = false;
  bool is_patient_ = false;
  bool has_snapshot_ = false;
  int64_t due_us_ = 0;  // to dial, or to give up a silent source
  int64_t tell_at_us_ = 0;
  std::string trouble_;
  std::string refusal_;
};

}  // namespace cartwheel::server
