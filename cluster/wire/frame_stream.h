// The frames of one connection, from its bytes however they are cut.
//
// Of the bytes it is fed it copies only those of a frame that is not yet whole, each once. It never
// holds more than one frame, and what a peer merely claims to send takes no memory.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/wire/frame.h"

namespace cartwheel::cluster {

class FrameStream {
 public:
  // The connection's next bytes. They must stay until Next has given kIncomplete or kError, and
  // come only then.
  void Feed(std::string_view bytes);

  // After kComplete, frame() is valid until the next call of either function. kIncomplete: all
  // bytes are taken, feed more. kError is final. `max_frame_bytes`: the head included.
  FrameReader::Status Next(size_t max_frame_bytes);
  const Frame& frame() const { return reader_.frame(); }
  // Returns the fed bytes behind the frames that Next has given. The beginning of an incomplete
  // frame that has been copied already is not among them.
  std::string_view unread() const { return begun_.empty() ? input_.substr(last_) : input_; }
  // Removes and returns these bytes, to be fed again later. Call it after kComplete. Afterwards
  // frame() is no longer valid.
  std::string_view TakeUnread();
  // After kIncomplete: the length of the frame that has begun to arrive, as far as that is known.
  size_t begun_frame_bytes() const { return reader_.bytes_needed(); }
  // One line for the log.
  const std::string& error() const { return reader_.error(); }

 private:
  void DropLast();
  // Moves bytes that the begun frame still needs from `input_`. Returns false if `input_` is empty.
  bool Extend();

  FrameReader reader_;
  std::string begun_;       // a frame's first bytes, from earlier calls of Feed
  std::string_view input_;  // not yet looked at
  size_t last_ = 0;         // bytes of the frame that was given last; they are still in front
};

}  // namespace cartwheel::cluster
