// The frames in which nodes send each other messages over a connection:
//
//   u32 bytes of the payload
//   u8  type of the message (message_kind.h)
//   u32 checksum over the length, the type and the payload: the low half of XXH3-64
//   ... payload
//
// Integers are little endian. Frames have a checksum because that of TCP misses about one damaged
// segment in ten million, and such damage would be stored on every replica.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace cartwheel::cluster {

inline constexpr size_t kFrameHead = 4 + 1 + 4;
// The longest frame, including its head. This limits the memory that a peer can make this node use
// for one frame, and leaves room for a key and a value of 512 MiB each.
inline constexpr size_t kMaxFrameBytes = (1UL << 30) + (64UL << 20);

struct Frame {
  uint8_t type = 0;
  std::string_view payload;
};

// BeginFrame appends room for a head, and returns `payload_begin`. The caller appends the payload,
// and EndFrame fills in the head. If the frame is too long, EndFrame removes it and returns false.
size_t BeginFrame(std::string& out);
bool EndFrame(uint8_t type, size_t payload_begin, std::string& out);

// Returns the frame at the beginning of `input`, or nullopt if `input` does not hold all of that
// frame. The checksum is not verified.
std::optional<Frame> PeekFrame(std::string_view input);

// Parses frames from the bytes of a connection, as resp::RequestParser parses requests. The reader
// owns no bytes: payloads are views into the caller's input. After an error, every call fails.
class FrameReader {
 public:
  enum class Status : uint8_t { kComplete, kIncomplete, kError };

  // Reads one frame from `input`, which must begin at the frame's first byte. After kComplete, drop
  // consumed() bytes before the next call. After kIncomplete, call again with the same bytes and
  // more behind them; the bytes may be at another address then. A frame that is longer than
  // `max_frame_bytes`, including its head, is an error.
  Status Parse(std::string_view input, size_t max_frame_bytes = kMaxFrameBytes);

  // Returns the frame after Parse has returned kComplete. It is valid as long as `input` is.
  const Frame& frame() const { return frame_; }
  size_t consumed() const { return kFrameHead + frame_.payload.size(); }
  // After kIncomplete, returns how long the input has to be at least, counted from the frame's
  // first byte. With this the caller can enlarge its buffer in one step.
  size_t bytes_needed() const { return bytes_needed_; }
  // After kError, returns a description of the error for the log, in one line.
  const std::string& error() const { return error_; }

 private:
  Frame frame_;
  size_t bytes_needed_ = kFrameHead;
  std::string error_;
};

}  // namespace cartwheel::cluster
