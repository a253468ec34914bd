#include "cluster/wire/message_codec.h"

#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "cluster/record/container_codec.h"
#include "tests/cluster/random_containers.h"
#include "tests/cluster/sample_messages.h"

namespace cartwheel::cluster::message_codec_test {
namespace {

using Status = FrameReader::Status;

std::expected<Message, std::string> Decoded(std::string_view bytes) {
  FrameReader reader;
  EXPECT_EQ(reader.Parse(bytes), Status::kComplete);
  EXPECT_EQ(reader.consumed(), bytes.size());
  return DecodeMessage(reader.frame());
}

std::string FrameOf(uint8_t type, std::string_view payload) {
  std::string out;
  const size_t begin = BeginFrame(out);
  out += payload;
  EndFrame(type, begin, out);
  return out;
}

TEST(MessageCodec, EveryMessageComesBackAsItWas) {
  for (const Message& message : SampleMessages()) {
    const std::string bytes = Encoded(message);
    const auto decoded = Decoded(bytes);
    ASSERT_TRUE(decoded.has_value()) << message.index() << ": " << decoded.error();
    EXPECT_EQ(*decoded, message) << message.index();
  }
}

TEST(MessageCodec, PlacesWithFineBitsComeBack) {
  for (const ItemPlace place : {ItemPlace(7, 1), ItemPlace(0, 0, 1), kUnusedPlace, kLastPlace}) {
    const Message message = Read{.pages = PagesAsked{{}, {place}, {1, 2, 3, place}, true}};
    EXPECT_EQ(Decoded(Encoded(message)), message);
  }
}

TEST(MessageCodec, TheStateOfAnIntentComesBack) {
  for (const IntentState intent : {IntentState::kPassable, IntentState::kPending}) {
    const Message message = ReadReply{.id = RequestId{9}, .intent = intent};
    EXPECT_EQ(Decoded(Encoded(message)), message);
  }
}

TEST(MessageCodec, EveryKindHasASample) {
  std::set<size_t> kinds;
  for (const Message& message : SampleMessages()) kinds.insert(message.index());
  for (size_t kind = 0; kind + 1 < std::variant_size_v<Message>; ++kind)
    EXPECT_TRUE(kinds.contains(kind)) << kind;
}

// Whether the sample has fields that are sent only when all members speak kExactProtocol.
bool IsOfExactProtocol(const Message& message) {
  const auto has_them = [](const auto& each) {
    if constexpr (requires { each.is_exact; }) return each.is_exact;
    if constexpr (requires { each.of.has_value(); }) return each.of.has_value();
    if constexpr (requires { each.summary; }) return each.summary.version != 0;
    return false;
  };
  return std::visit(has_them, message);
}

// Nodes of different releases have to agree on them. A new sample of an old kind changes the sum.
TEST(MessageCodec, TheBytesOfTheKindsUpTo82NeverChange) {
  uint64_t sum = 0;
  for (const Message& message : SampleMessages()) {
    const std::string bytes = Encoded(message);
    if (bytes.empty() || PeekFrame(bytes)->type > 82 || IsOfExactProtocol(message)) continue;
    for (const char byte : bytes) sum = sum * 1'099'511'628'211 + static_cast<uint8_t>(byte);
  }
  EXPECT_EQ(sum, 12'000'587'490'128'845'696U);
}

TEST(MessageCodec, AMessageKeepsNothingOfTheOneWhoseMemoryItReuses) {
  const std::vector<Message> messages = SampleMessages();
  for (const Message& before : messages) {
    for (const Message& message : messages) {
      if (before.index() != message.index()) continue;
      const std::string bytes = Encoded(message);
      Message reused = before;
      ASSERT_TRUE(DecodeMessage(*PeekFrame(bytes), reused));
      EXPECT_EQ(reused, message) << message.index();
    }
  }
}

TEST(MessageCodec, AnyContainerComesBackAsItWas) {
  const RandomContainers containers(5, 300);
  for (const Container& container : containers.states()) {
    const Message message = ReadReply{.complete = true, .container = container};
    const std::string bytes = Encoded(message);
    const auto decoded = Decoded(bytes);
    ASSERT_TRUE(decoded.has_value());
    ASSERT_EQ(MessageOf(*std::get<ReadReply>(*decoded).container), MessageOf(container));
  }
}

TEST(MessageCodec, NoRecordIsNotAnEmptyContainer) {
  const std::string none = Encoded(ReadReply{});
  const std::string empty = Encoded(ReadReply{.container = Container{}});
  EXPECT_FALSE(std::get<ReadReply>(*Decoded(none)).container.has_value());
  EXPECT_TRUE(std::get<ReadReply>(*Decoded(empty)).container.has_value());
}

TEST(MessageCodec, ManyFramesStandOneBehindTheOther) {
  std::string bytes;
  for (const Message& message : SampleMessages()) bytes += Encoded(message);
  FrameReader reader;
  std::string_view rest = bytes;
  for (const Message& message : SampleMessages()) {
    ASSERT_EQ(reader.Parse(rest), Status::kComplete);
    EXPECT_EQ(*DecodeMessage(reader.frame()), message);
    rest.remove_prefix(reader.consumed());
  }
  EXPECT_TRUE(rest.empty());
}

// Without what only some messages of its type have.
Message WithoutItsEnd(Message message) {
  if (auto* const copy = std::get_if<Replicate>(&message)) copy->delta.reset();
  if (auto* const read = std::get_if<Read>(&message)) read->pages.reset();
  if (auto* const reply = std::get_if<ReadReply>(&message)) reply->pages.reset();
  if (auto* const news = std::get_if<MemberNews>(&message)) news->of.reset();
  if (auto* const reply = std::get_if<ForwardReply>(&message);
      reply != nullptr && std::exchange(reply->summary.version, 0) != 0)
    return message;
  if (auto* const forward = std::get_if<Forward>(&message)) {
    const bool had_place = std::exchange(forward->place, {}).line != 0;
    if (had_place || std::exchange(forward->parts, 0) != 0) return message;
    forward->follows = false;
    forward->stamp = {};
    forward->user.reset();
    forward->session.named.clear();
    forward->is_exact = forward->is_relayed = false;
    forward->relays = 0;
  }
  if (auto* const standing = std::get_if<Standing>(&message)) standing->is_exact = false;
  if (auto* const reply = std::get_if<ForwardReply>(&message)) reply->seen.named.clear();
  return message;
}

TEST(MessageCodec, LookingAheadFindsTheKeysOfWholeFrames) {
  const std::string read = Encoded(Read{.ref = {2, "asked"}});
  const std::string copy = Encoded(Replicate{.ref = {0, "brought"}});
  const std::string bytes = read + Encoded(Ping{7}) + copy;
  Ahead ahead{.keys = {{0, "of an earlier call"}}, .arguments = {{}}};
  EXPECT_EQ(LookAhead(bytes, 16, ahead), 3U);
  EXPECT_EQ(ahead.keys, (std::vector<KeyRef>{{2, "asked"}, {0, "brought"}}));
  EXPECT_EQ(ahead.arguments.size(), 2U);
  EXPECT_EQ(LookAhead(bytes, 2, ahead), 2U);
  EXPECT_EQ(ahead.keys.size(), 1U);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_LT(LookAhead(std::string_view(bytes).substr(0, size), 16, ahead), 3U);
  }
}

TEST(MessageCodec, LookingAheadFindsTheArgumentsBehindAForwardedKey) {
  const auto forwarded = [](std::vector<std::string_view> arguments) {
    Forward forward;
    forward.arguments = std::move(arguments);
    forward.within_us = 1;
    return Encoded(forward);
  };
  const std::string bytes = forwarded({"GET", "a"}) + forwarded({"PING"}) +
                            forwarded({"SADD", "b", "member"}) +
                            forwarded({"ZADD", "c", "1", "first", "2", "second"});
  Ahead ahead;
  EXPECT_EQ(LookAhead(bytes, 16, ahead), 4U);
  EXPECT_EQ(ahead.keys, (std::vector<KeyRef>{{0, "a"}, {0, "b"}, {0, "c"}}));
  EXPECT_EQ(ahead.arguments, (decltype(ahead.arguments){{"", ""}, {"member", ""}, {"1", "first"}}));
}

// The first nodes said nothing of clients, the next ones had no challenge, then some counted no
// runs.
bool EndsAnEarlierHello(size_t size, size_t whole) {
  constexpr size_t kOfRuns = 39;  // of the sample
  return size == 44 || size == whole - kOfRuns - std::tuple_size_v<Challenge> ||
         size == whole - kOfRuns;
}

TEST(MessageCodec, ACutPayloadIsRefusedAndSoIsALongerOne) {
  for (const Message& message : SampleMessages()) {
    const std::string bytes = Encoded(message);
    const auto type = static_cast<uint8_t>(bytes[4]);
    const std::string_view payload = std::string_view(bytes).substr(kFrameHead);
    for (size_t size = 0; size < payload.size(); ++size) {
      const std::string cut = FrameOf(type, payload.substr(0, size));
      const auto decoded = Decoded(cut);
      if (const auto* const hello = std::get_if<Hello>(&message)) {
        const size_t without_port = payload.size() - (hello->client_tls_port == 0 ? 0 : 2);
        if (size == without_port || EndsAnEarlierHello(size, without_port)) continue;
      }
      const Message shorter = WithoutItsEnd(message);
      if (cut == Encoded(shorter) || cut == Encoded(WithoutItsEnd(shorter))) continue;
      EXPECT_FALSE(decoded.has_value()) << message.index() << " cut to " << size;
    }
    // A Hello may go on, behind its TLS port.
    const bool is_hello = std::holds_alternative<Hello>(message);
    const std::string longer = FrameOf(type, std::string(payload).append(is_hello ? 3 : 1, '\0'));
    EXPECT_EQ(Decoded(longer).has_value(), is_hello) << message.index();
  }
}

TEST(MessageCodec, AnIllFormedMessageIsOneLineForTheLog) {
  const std::string bytes = FrameOf(2, "abc");
  EXPECT_EQ(Decoded(bytes).error(), "an ill-formed Replicate of 3 bytes");
}

TEST(MessageCodec, AnUnknownTypeIsToldFromAnIllFormedMessage) {
  for (const uint8_t type : {0, 100, 255}) {
    const std::string bytes = FrameOf(type, "of a later version");
    const auto decoded = Decoded(bytes);
    ASSERT_TRUE(decoded.has_value());
    EXPECT_EQ(*decoded, Message(UnknownMessage{type}));
  }
}

TEST(MessageCodec, WhatALaterVersionAddedToHelloIsPassedOver) {
  const Hello hello{.newest_protocol = 5, .cluster_id = 7, .node = NodeId{9}, .client_tls_port = 1};
  const std::string bytes = Encoded(hello);
  const std::string longer = FrameOf(1, bytes.substr(kFrameHead) + "more");
  EXPECT_EQ(*Decoded(longer), Message(hello));
}

// To the byte, as nodes of different versions have to agree on it.
TEST(MessageCodec, TheFormOfHelloNeverChanges) {
  Hello hello{.oldest_protocol = 1,
              .newest_protocol = 2,
              .cluster_id = 3,
              .node = NodeId{4},
              .boot_nonce = 5,
              .epoch = 6,
              .flags = 7,
              .challenge = {}};
  std::string payload("\x01\0\x02\0", 4);
  for (char i = 3; i <= 7; ++i) payload += i + std::string(7, '\0');
  EXPECT_EQ(*Decoded(FrameOf(1, payload)), Message(hello)) << "of the first nodes";
  payload += std::string(3, '\0');
  EXPECT_EQ(*Decoded(FrameOf(1, payload)), Message(hello)) << "of those that prove nothing";
  hello.challenge = {1, 2};
  payload += "\x01\x02" + std::string(14, '\0');
  EXPECT_EQ(*Decoded(FrameOf(1, payload)), Message(hello));
  payload += "\x08" + std::string(33, '\0');
  hello.run_number = 8;
  EXPECT_EQ(*Decoded(FrameOf(1, payload)), Message(hello));
  const std::string bytes = Encoded(hello);
  ASSERT_EQ(bytes.size(), kFrameHead + 97);
  EXPECT_EQ(bytes.substr(0, 5), std::string_view("\x61\0\0\0\x01", 5));
  EXPECT_EQ(bytes.substr(kFrameHead), payload);
}

TEST(MessageCodec, FieldsOutOfRangeAreRefused) {
  const auto refused = [](const Message& message) {
    const std::string bytes = Encoded(message);
    return !Decoded(bytes).has_value();
  };
  EXPECT_TRUE(refused(Hello{.node = kNoNode}));
  EXPECT_TRUE(refused(Hello{.node = NodeId{1}, .client_host = "two words"}));
  EXPECT_TRUE(refused(Hello{.oldest_protocol = 2, .newest_protocol = 1, .node = NodeId{1}}));
  EXPECT_TRUE(refused(Read{.ref = {kMaxDatabases, "key"}, .session_dots = {}}));
  EXPECT_TRUE(refused(Read{.session_dots = {{ActorId{}, 1}}}));
  EXPECT_TRUE(refused(Read{.session_dots = {{ActorId{1}, 0}}}));
  EXPECT_TRUE(refused(Read{.session_dots = {{ActorId{1}, kMaxDotNumber + 1}}}));
  EXPECT_TRUE(refused(ReplicateReply{.refusal = Refusal{6}}));
  EXPECT_TRUE(refused(ReplicateReply{.refusal = Refusal{10}}));
  const WriteRange range{.partition = 3, .actor = ActorId{7}, .first = 5, .last = 9};
  const auto asks = [&](WriteRange other) {
    return !refused(AskReceived{.id = {}, .writes = {range, other}});
  };
  EXPECT_TRUE(asks({.partition = 3, .actor = ActorId{8}, .first = 1, .last = 1}));
  EXPECT_FALSE(asks(range)) << "twice";
  EXPECT_FALSE(asks({.partition = 2, .actor = ActorId{8}, .first = 1, .last = 1})) << "order";
  EXPECT_FALSE(asks({.partition = kPartitions, .actor = ActorId{8}, .first = 1, .last = 1}));
  EXPECT_FALSE(asks({.partition = 4, .actor = ActorId{}, .first = 1, .last = 1}));
  EXPECT_FALSE(asks({.partition = 4, .actor = ActorId{8}, .first = 0, .last = 1}));
  EXPECT_FALSE(asks({.partition = 4, .actor = ActorId{8}, .first = 2, .last = 1}));
  EXPECT_FALSE(asks({.partition = 4, .actor = ActorId{8}, .first = 1, .last = kMaxDotNumber + 1}));
  EXPECT_TRUE(refused(ReceivedReply{.id = {}, .held = {4, 4}}));
  EXPECT_TRUE(refused(ReceivedReply{.id = {}, .held = {kPartitions}}));
  EXPECT_TRUE(refused(FormerReply{.id = {}, .kept = {4, 4}}));
  EXPECT_TRUE(refused(AskFormer{.id = {}, .actors = {{4, 1, ActorId{}}}}));
  EXPECT_TRUE(refused(AskFormer{.id = {}, .actors = {{kPartitions, 1, ActorId{1}}}}));
  EXPECT_TRUE(refused(TellSubscribers{.counts = {{ChannelKind{kChannelKinds}, "news", 1}}}));
  EXPECT_TRUE(refused(Monitored{.line = "two\r\n+lines"}));
  EXPECT_TRUE(
      refused(SlowCall{.arguments = std::vector<std::string_view>(SlowCall::kMostArguments + 1)}));
  EXPECT_TRUE(refused(SlowCall{.arguments = {std::string(SlowCall::kMostArgumentBytes + 1, 'a')}}));
  EXPECT_FALSE(refused(Forward{.session = {}, .arguments = {"GET"}}));
  EXPECT_TRUE(refused(Forward{.session = {}, .arguments = {}}));
  EXPECT_TRUE(refused(Forward{.resp = 1, .session = {}, .arguments = {"GET"}}));
  EXPECT_TRUE(refused(Forward{.resp = 4, .session = {}, .arguments = {"GET"}}));
  EXPECT_TRUE(refused(Forward{.levels = {.r = 4}, .session = {}, .arguments = {"GET"}}));
}

}  // namespace
}  // namespace cartwheel::cluster::message_codec_test
