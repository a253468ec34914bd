// Frames that hold messages: those of a connection ahead, and those within a Together.
#include "cluster/wire/message_codec.h"
#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {
namespace {

// The handshake is over by then, and nothing is within itself.
bool MayBeTogether(const Frame& frame) {
  const MessageType type{frame.type};
  if (type == MessageType::kHello || type == MessageType::kProof ||
      type == MessageType::kTogether) {
    return false;
  }
  return DecodeMessage(frame).has_value();
}

// The argument behind the name of a forwarded command is its key, as a rule.
std::optional<KeyRef> FirstArgumentOf(const Frame& timed_forward) {
  constexpr size_t kTimesAndSequence = 3 * sizeof(uint64_t);
  constexpr size_t kProtocolAndLevels = 7;
  MessageReader in(timed_forward.payload);
  in.Take(kTimesAndSequence);
  const Database database = in.TakeDatabase();
  in.Take(kProtocolAndLevels);
  in.TakeSeen();
  in.Require(in.Varint() >= 2);
  in.Bytes();
  const KeyRef key{database, in.Bytes()};
  return in.ok() ? std::optional(key) : std::nullopt;
}

}  // namespace

Together TakeTogether(MessageReader& in) {
  const Together message{.frames = in.Bytes()};
  FrameReader reader;
  for (std::string_view rest = message.frames; !rest.empty();
       rest.remove_prefix(reader.consumed())) {
    in.Require(reader.Parse(rest) == FrameReader::Status::kComplete &&
               MayBeTogether(reader.frame()));
    if (!in.ok()) return {};
  }
  return message;
}

size_t LookAhead(std::string_view input, size_t count, std::vector<KeyRef>& keys) {
  keys.clear();
  size_t frames = 0;
  for (; frames < count; ++frames) {
    const auto frame = PeekFrame(input);
    if (!frame) break;
    const MessageType type{frame->type};
    if (type == MessageType::kReplicate || type == MessageType::kRead) {
      MessageReader in(frame->payload);
      in.U64();
      const KeyRef key = in.Key();
      if (!in.ok()) break;
      keys.push_back(key);
    } else if (type == MessageType::kTimedForward) {
      if (const auto key = FirstArgumentOf(*frame)) keys.push_back(*key);
    }
    input.remove_prefix(kFrameHead + frame->payload.size());
  }
  return frames;
}

std::vector<Frame> FramesOf(const Together& message) {
  std::vector<Frame> frames;
  std::string_view rest = message.frames;
  while (const auto frame = PeekFrame(rest)) {
    frames.push_back(*frame);
    rest.remove_prefix(kFrameHead + frame->payload.size());
  }
  return frames;
}

}  // namespace cartwheel::cluster
