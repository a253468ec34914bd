// Splits the bytes of one connection into frames, in whatever pieces the bytes arrive.
//
// The stream copies only the bytes of a frame that has not arrived completely, and each byte once.
// It never holds more than one frame. Its memory grows with the bytes that have arrived, not with
// the length that a frame's head announces.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/wire/frame.h"

namespace cartwheel::cluster {

class FrameStream {
 public:
  // Gives the stream the connection's next bytes. They must stay valid until Next has returned
  // kIncomplete or kError, and Feed must not be called again before that.
  void Feed(std::string_view bytes);

  // Reads the next frame. After kComplete, frame() is valid until the next call of Feed or Next.
  // kIncomplete means that all fed bytes are used, and more are needed. After kError no frame
  // follows. A frame that is longer than `max_frame_bytes`, including its head, is an error.
  FrameReader::Status Next(size_t max_frame_bytes);
  const Frame& frame() const { return reader_.frame(); }
  // Returns the fed bytes behind the frames that Next has given. The beginning of an incomplete
  // frame that has been copied already is not among them.
  std::string_view unread() const { return begun_.empty() ? input_.substr(last_) : input_; }
  // Removes and returns the unread() bytes, so that the caller can feed them again later. Call it
  // after Next has returned kComplete. Afterwards frame() is no longer valid.
  std::string_view TakeUnread();
  // After kIncomplete: the length of the frame that has begun to arrive, as far as that is known.
  size_t begun_frame_bytes() const { return reader_.bytes_needed(); }
  // After kError, returns a description of the error for the log, in one line.
  const std::string& error() const { return reader_.error(); }

 private:
  void DropLast();
  // Moves bytes that the incomplete frame still needs from `input_` to `begun_`. Returns false if
  // `input_` is empty.
  bool Extend();

  FrameReader reader_;
  std::string begun_;       // the copied bytes of a frame that did not arrive in one call of Feed
  std::string_view input_;  // the fed bytes that are neither dropped nor copied to `begun_` yet
  // The length of the frame that Next returned last. That frame is still at the front of `begun_`
  // or `input_`, until DropLast removes it.
  size_t last_ = 0;
};

}  // namespace cartwheel::cluster
