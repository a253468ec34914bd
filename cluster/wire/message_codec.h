// Messages as frames. The Fields of a message are its format (message_kind.h). A message has
// exactly one encoded form, and other bytes are refused. Only a Hello may end with fields that a
// later release has added.
#pragma once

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

// A Replicate whose container is encoded already, so that several copies share that work.
// head.container and head.delta are not looked at.
struct ReplicateEncoded {
  const Replicate& head;
  std::string_view container;  // by EncodeToMessage, or by one of the next two
};
bool AppendFrame(const ReplicateEncoded& message, std::string& out);
void AppendDelta(const Container& changed, const Delta& delta, std::string& out);
void AppendDeltaInPlace(const Container& changed, const Delta& delta, std::string& out);

// A Fetched, Swap or Swapped whose records are encoded already. head.items is not looked at.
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

// Never trusts the bytes. An error is one line for the log: the peer does not speak the protocol.
std::expected<Message, std::string> DecodeMessage(const Frame& frame);
// The same into a message whose memory is reused. After an error `out` means nothing.
std::expected<void, std::string> DecodeMessage(const Frame& frame, Message& out);

// Returns the name of a type number for people, or "unknown message".
std::string_view NameOfMessage(uint8_t type);

// Returns the frames of a decoded Together. All of them decode.
std::vector<Frame> FramesOf(const Together& message);

// Replaces `keys` with views of the keys in the next `count` frames of `input`, without decoding
// the frames, so that the caller can prefetch the keys. Returns how many frames it has looked at.
size_t LookAhead(std::string_view input, size_t count, std::vector<KeyRef>& keys);

}  // namespace cartwheel::cluster
