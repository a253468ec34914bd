// Reads a moment, or its changes, for a backup: as fast as it can while the source has nothing else
// to do, and otherwise at a pace that leaves that node to its clients.
#pragma once

#include <cstdint>
#include <string>

#include "server/features/moment/moment_reader.h"
#include "server/text/or_error.h"

namespace cartwheel::server {

class PacedReader {
 public:
  // `moment` must outlive this object. The work to which the reading belongs has begun at
  // `began_us`.
  PacedReader(const Moment& moment, Reading reading, int64_t began_us)
      : reader_(moment, reading), reading_(reading), began_us_(began_us) {}

  // Call when there is mail, and each millisecond. Returns the pieces that have come.
  OrError<std::string> Read(bool may_ask, Now now);
  MomentReader& reader() { return reader_; }
  const MomentReader& reader() const { return reader_; }

 private:
  void NoteActivity(int64_t now_us);
  uint64_t BytesOfSlice(int64_t now_us) const;

  MomentReader reader_;
  Reading reading_;
  int64_t began_us_;
  int64_t asked_us_ = 0;
  int64_t round_us_ = 0;
  // The source's activity when the present window of time began, and in the last window.
  int64_t window_from_us_ = 0;
  uint64_t activity_before_ = 0;
  uint64_t activity_in_window_ = UINT64_MAX;
};

}  // namespace cartwheel::server
