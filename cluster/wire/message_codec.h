// Encodes messages as frames, and decodes them. A message's function Fields defines its format
// (message_kind.h). A message has exactly one encoded form, and other bytes are refused. Only a
// Hello may end with fields that a later release has added.
#pragma once

#include <array>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/wire/frame.h"
#include "cluster/wire/message.h"
#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {

// Each AppendFrame returns false, and appends nothing, if the frame would be over kMaxFrameBytes.
template <KnownMessage M>
bool AppendFrame(const M& message, std::string& out) {
  const size_t begin = BeginFrame(out);
  MessageWriter writer(out, kTypeOf<M>);
  M::Fields(writer, message);
  return EndFrame(writer.type(), begin, out);
}

// A Replicate whose container is encoded already, so that a copy for several nodes is encoded only
// once. head.container and head.delta are ignored.
struct ReplicateEncoded {
  const Replicate& head;
  std::string_view container;  // made by EncodeToMessage, AppendDelta or AppendDeltaInPlace
};
bool AppendFrame(const ReplicateEncoded& message, std::string& out);
void AppendDelta(const Container& changed, const Delta& delta, std::string& out);
void AppendDeltaInPlace(const Container& changed, const Delta& delta, std::string& out);

// A message of the kind Fetched, Swap or Swapped whose records are encoded already. head.items is
// ignored.
template <KnownMessage M>
struct WithRecords {
  const M& head;
  EncodedRecords records;
};
template <typename M>
bool AppendFrame(const WithRecords<M>& message, std::string& out) {
  const size_t begin = BeginFrame(out);
  MessageWriter writer(out);
  M::Fields(writer, message.head, message.records);
  return EndFrame(kTypeOf<M>, begin, out);
}

// Decodes a frame, and accepts any bytes. An error means that the peer does not follow the
// protocol; its text is one line for the log. An unknown type number gives an UnknownMessage.
std::expected<Message, std::string> DecodeMessage(const Frame& frame);
// Decodes a frame into `out`, whose memory is reused. After an error, `out` must not be read.
std::expected<void, std::string> DecodeMessage(const Frame& frame, Message& out);

// Returns the name of the kind of message that has this type number, or "unknown message".
std::string_view NameOfMessage(uint8_t type);

// Returns the frames within a Together that DecodeMessage has returned. DecodeMessage has checked
// these frames, so decoding them cannot fail.
std::vector<Frame> FramesOf(const Together& message);

struct Ahead {
  std::vector<KeyRef> keys;
  // For each key: the next two arguments of its command, or empty ones.
  std::vector<std::array<std::string_view, 2>> arguments;
};
// Replaces `ahead` with views into the next `count` frames of `input`, without decoding the frames,
// so that the caller can prefetch what they need. Returns how many frames it has looked at.
size_t LookAhead(std::string_view input, size_t count, Ahead& ahead);

}  // namespace cartwheel::cluster
