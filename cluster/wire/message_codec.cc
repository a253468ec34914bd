#include "cluster/wire/message_codec.h"

#include <array>
#include <optional>
#include <ranges>
#include <string>
#include <utility>

namespace cartwheel::cluster {
namespace {

// A kind with kComesInRuns often arrives many times in a row. If `out` holds that kind already, it
// is overwritten in place to reuse its memory. So the Fields of such a kind must set every member.
template <typename M>
void TakeMessage(MessageReader& in, Message& out) {
  M* message = nullptr;
  if constexpr (requires { M::kComesInRuns; }) message = std::get_if<M>(&out);
  M::Fields(in, message != nullptr ? *message : out.emplace<M>());
}

struct MessageRow {
  std::string_view name = "unknown message";
  void (*take)(MessageReader& in, Message& out) = nullptr;
};

constexpr auto kMessageRows = [] {
  std::array<MessageRow, 256> rows{};
  boost::mp11::mp_for_each<message_kinds::Numbers>([&]<typename Number>(Number) {
    rows[Number::value] = {.name = KindOf(MessageType<Number::value>{}).name,
                           .take = TakeMessage<message_kinds::StructOf<Number>>};
  });
  return rows;
}();

// Adds the first argument after the command's name in a Forward, which is usually the command's
// key. Adds nothing if there is no such argument, or the bytes are ill-formed.
void AddFirstArgument(const Frame& timed_forward, Ahead& ahead) {
  constexpr size_t kTimesAndSequence = 3 * sizeof(uint64_t);
  constexpr size_t kProtocolAndLevels = 7;
  ByteReader head(timed_forward.payload);
  head.Take(kTimesAndSequence);
  KeyRef key{head.U8(), {}};
  head.Take(kProtocolAndLevels);
  Seen seen;
  uint64_t arguments = 0;
  std::string_view name;
  MessageReader in(head.Rest());
  in.Value(seen).Varint(arguments).Bytes(name).Bytes(key.key);
  if (!in.ok() || arguments < 2 || key.database >= kMaxDatabases) return;
  ahead.keys.push_back(key);
  for (std::string_view& next : ahead.arguments.emplace_back() | std::views::take(arguments - 2))
    in.Bytes(next);
}

}  // namespace

bool AppendFrame(const ReplicateEncoded& message, std::string& out) {
  const size_t begin = BeginFrame(out);
  MessageWriter writer(out);
  Replicate::HeadFields(writer, message.head);
  out.append(message.container);
  return EndFrame(kTypeOf<Replicate>, begin, out);
}

void AppendDelta(const Container& changed, const Delta& delta, std::string& out) {
  MessageWriter(out).Value(changed).DeltaFields(delta, /*is_in_place=*/false);
}

void AppendDeltaInPlace(const Container& changed, const Delta& delta, std::string& out) {
  MessageWriter(out).Value(changed).DeltaFields(delta, /*is_in_place=*/true);
}

std::expected<void, std::string> DecodeMessage(const Frame& frame, Message& out) {
  const MessageRow& row = kMessageRows[frame.type];
  if (row.take == nullptr) {
    out.emplace<UnknownMessage>(frame.type);
    return {};
  }
  MessageReader in(frame.payload, frame.type);
  row.take(in, out);
  if (in.ok() && in.empty()) return {};
  return std::unexpected("an ill-formed " + std::string(row.name) + " of " +
                         std::to_string(frame.payload.size()) + " bytes");
}

std::expected<Message, std::string> DecodeMessage(const Frame& frame) {
  std::expected<Message, std::string> message;
  if (auto decoded = DecodeMessage(frame, *message); !decoded)
    message = std::unexpected(std::move(decoded).error());
  return message;  // both paths return this one object, so the compiler need not move it
}

std::string_view NameOfMessage(uint8_t type) {
  return kMessageRows[type].name;
}

// A Together may not contain a Hello or a Proof, which belong to the handshake, or another
// Together.
bool MayBeTogether(std::string_view frames) {
  for (FrameReader reader; !frames.empty(); frames.remove_prefix(reader.consumed())) {
    if (reader.Parse(frames) != FrameReader::Status::kComplete) return false;
    const uint8_t type = reader.frame().type;
    if (type == kTypeOf<Hello> || type == kTypeOf<Proof> || type == kTypeOf<Together>) return false;
    if (!DecodeMessage(reader.frame())) return false;
  }
  return true;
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

size_t LookAhead(std::string_view input, size_t count, Ahead& ahead) {
  ahead.keys.clear();
  ahead.arguments.clear();
  size_t frames = 0;
  for (; frames < count; ++frames) {
    const auto frame = PeekFrame(input);
    if (!frame) break;
    if (frame->type == kTypeOf<Replicate> || frame->type == kTypeOf<Read>) {
      RequestId id{};
      KeyRef key;
      if (!MessageReader(frame->payload).U64(id).Value(key).ok()) break;
      ahead.keys.push_back(key);
      ahead.arguments.emplace_back();
    } else if (frame->type == Forward::kTimedType) {
      AddFirstArgument(*frame, ahead);
    }
    input.remove_prefix(kFrameHead + frame->payload.size());
  }
  return frames;
}

}  // namespace cartwheel::cluster
