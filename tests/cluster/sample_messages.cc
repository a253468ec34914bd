#include "tests/cluster/sample_messages.h"

#include <cstdlib>
#include <string_view>

#include "cluster/record/pages.h"
#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster {
namespace {

// It has each part that the container of a small key can have.
Container AContainer() {
  constexpr ActorId kOne{7};
  constexpr ActorId kOther{9};
  Container container;
  Put(container,
      Version{{kOne, 1}, {kOne, 1}, Hlc::At(1000), Type::kString, false, kNoExpiry, "value"});
  NoteDeletion(container, {kOther, 2});
  Put(container,
      Version{{kOther, 4}, {kOther, 2}, Hlc::At(2000), Type::kString, false, 5000, "sibling"});
  Increment(container, {kOne, 2}, -3);
  Put(container, Element{.dot = {kOne, 300}, .hlc = {}, .type = Type::kSet, .name = "member"});
  IncrementField(container, "field", {kOther, 6}, 5);
  container.own_contiguous = false;
  return container;
}

Seen ASeen() {
  return SeenOf(AContainer());
}

ReceivedDots SomeReceived() {
  ReceivedDots received;
  received.RaiseBase(ActorId{7}, 12);
  for (const uint64_t number : {1, 5, 6}) received.Add({ActorId{9}, number});
  return received;
}

Container ARootWithAPage() {
  Container page;
  Put(page, Element{.dot = {ActorId{7}, 13}, .hlc = {}, .type = Type::kSet, .name = "member"});
  page.own_contiguous = false;
  Container root;
  root.paging.emplace().pages.push_back({QuarterOf(Type::kSet), page});
  root.paging->cleared = EncodeCleared(ClearedDots(SomeReceived()));
  return root;
}

std::vector<WriteRange> SomeWrites() {
  return {{.partition = 3, .actor = ActorId{7}, .first = 1, .last = 1},
          {.partition = 3, .actor = ActorId{8}, .first = 5, .last = kMaxDotNumber},
          {.partition = kPartitions - 1, .actor = ActorId{2}, .first = 300, .last = 1000}};
}

}  // namespace

std::vector<Message> SampleMessages() {
  static const std::string frames =
      Encoded(Ping{.nonce = 1}) + Encoded(ReplicateReply{.id = RequestId{2}});
  return {
      Hello{.oldest_protocol = 3,
            .newest_protocol = 4,
            .cluster_id = 7,
            .node = NodeId{9},
            .boot_nonce = 8,
            .epoch = 3,
            .flags = 5,
            .client_port = 6379,
            .client_host = "db1",
            .run_number = 4,
            .known = {.run = {2, 77}, .goes_on = true, .linked_ms = 5, .at = "db2:1"}},
      Replicate{.container = ARootWithAPage(), .delta = Delta{5, {{ActorId{7}, 2}}, "patch"}},
      Read{.pages = PagesAsked{{{ActorId{7}, 2}},
                               {ItemPlace(1), ItemPlace(UINT64_MAX)},
                               {1, 2, 3, ItemPlace(4)},
                               true}},
      ReadReply{.as_known = true,
                .pages = PagesTold{{1, 2, 3, ItemPlace(4)}, true, ARootWithAPage()}},
      Replicate{.id = RequestId{1},
                .ref = {3, "key"},
                .epoch = 300,
                .target = ActorId{77},
                .hint_for = NodeId{6},
                .wants_durable = true,
                .dots = {{ActorId{4}, 1000}, {ActorId{5}, 1}},
                .container = AContainer()},
      Replicate{.ref = {0, ""}, .dots = {}, .container = {}},
      ReplicateReply{RequestId{2}, Refusal::kFull, true, ActorId{5}},
      ReplicateReply{RequestId{2}, Refusal::kNone, false, ActorId{}},
      Read{RequestId{3}, {15, std::string_view("k\0y", 3)}, 0, {{ActorId{1}, kMaxDotNumber}}, {}},
      Read{RequestId{3}, {0, "k"}, 1, {}, ContainerDigest{.low = 3, .high = 4}},
      ReadReply{.id = RequestId{4},
                .complete = true,
                .actor = ActorId{5},
                .received = {{ActorId{1}, 9}},
                .container = AContainer()},
      ReadReply{.id = RequestId{4}, .actor = ActorId{5}, .container = Container{}},
      ReadReply{.id = RequestId{4}, .complete = true, .actor = ActorId{5}, .as_known = true},
      ReadReply{.id = RequestId{4}, .refusal = Refusal::kFailed},
      Forward{.sequence = 12,
              .database = 2,
              .resp = 3,
              .levels = {.n = 5, .r = 1, .w = 5, .pr = 0, .pw = 2, .dw = 1},
              .session = {ASeen()},
              .arguments = {"SET", "key", "", "EX", "10"}},
      Forward{.sequence = 13, .arguments = {"GET", "key"}, .sent_us = 5, .within_us = 1'000'000},
      Clocks{.monotonic_us = 5, .unix_ms = 1'700'000'000'000},
      ForwardReply{12, "+OK\r\n", {ASeen()}, SomeWrites()},
      ForwardReply{12, "", {}, {}},
      Ping{123},
      Pong{uint64_t{1} << 63},
      TellReceived{{{.partition = 3, .epoch = 6, .told = {ActorId{7}, 12, false, SomeReceived()}},
                    {.partition = kPartitions - 1, .told = {ActorId{8}, 0, true, {}}}}},
      ListKeys{.id = RequestId{5}, .database = 4, .from = 7, .until = kEndPlace, .count = 300},
      KeyList{
          .id = RequestId{5}, .complete = true, .database_keys = 9, .next = 8, .keys = {"", "k"}},
      AskReceived{.id = RequestId{8}, .writes = SomeWrites()},
      AskReceived{.id = RequestId{9}, .writes = {}},
      ReceivedReply{.id = RequestId{8}, .held = {0, 3, kPartitions - 1}},
      ReceivedReply{.id = RequestId{9}, .held = {}},
      Published{.shard = true, .channel = "news", .message = std::string_view("a\0b", 3)},
      Published{.shard = false, .channel = "", .message = ""},
      MemberNews{.epoch = 7, .holds_keys = true},
      MemberNews{.epoch = 7, .of = NodeId{3}},
      MemberNews{.epoch = 7,
                 .drained = true,
                 .keys = 5,
                 .bytes = 1'000'000,
                 .arrived = {0, 7, kPartitions - 1},
                 .trouble = "its disk is full"},
      Fetch{.id = RequestId{5},
            .partition = 9,
            .epoch = 4,
            .max_bytes = 1 << 20,
            .after = std::string_view("a\0b", 3),
            .known = SomeReceived()},
      Fetched{.id = RequestId{5},
              .last = true,
              .word = {ActorId{7}, 12, false, SomeReceived()},
              .next = "k2",
              .items = {{.ref = {3, "k1"}, .container = AContainer()},
                        {.ref = {0, ""}, .container = Container{}}}},
      Fetched{.id = RequestId{6}, .refusal = Refusal::kStale},
      AskWord{.id = RequestId{7}, .partition = 1, .epoch = 5},
      AskTree{.id = RequestId{1},
              .partition = 3,
              .epoch = 4,
              .actor = ActorId{8},
              .leaves = 64,
              .root = 9,
              .branches = {}},
      AskTree{.id = RequestId{1},
              .partition = 3,
              .epoch = 4,
              .leaves = kMostLeaves,
              .root = 9,
              .branches = {0, 5, 127}},
      TreeReply{.id = RequestId{1}, .refusal = Refusal::kRebuilding},
      TreeReply{.id = RequestId{1},
                .actor = ActorId{~uint64_t{0}},
                .leaves = 4096,
                .digests = {1, ~uint64_t{0}}},
      AskKeys{
          .id = RequestId{1}, .partition = 3, .epoch = 4, .leaves = 1024, .numbers = {1, 2, 1023}},
      AskKeys{.id = RequestId{1}, .partition = 3, .epoch = 4, .leaves = 64, .equal = true},
      KeysReply{.id = RequestId{1}, .keys = {{1, 2}, {3, 4}}},
      KeysReply{.id = RequestId{1}, .refusal = Refusal::kBusy},
      Swap{.id = RequestId{1},
           .partition = 3,
           .epoch = 4,
           .wanted = {5, 6},
           .items = {{.ref = {3, "k1"}, .container = AContainer()}}},
      Swapped{.id = RequestId{1}, .items = {{.ref = {3, "k1"}, .container = AContainer()}}},
      Swapped{.id = RequestId{1}, .refusal = Refusal::kFull},
      AskRoots{.id = RequestId{1}},
      RootsReply{.id = RequestId{1}, .roots = {{3, 4, 5}, {kPartitions - 1, 1, 2}}},
      EvictRequest{.id = RequestId{1}, .partition = 3, .epoch = 4, .bytes = 4096},
      Evict{.id = RequestId{1},
            .partition = 3,
            .epoch = 4,
            .items = {{.ref = {3, "k1"}, .dots = {{ActorId{5}, 6}, {ActorId{7}, 8}}},
                      {.ref = {0, "k2"}, .dots = {{ActorId{5}, 9}}}}},
      Evict{.partition = kPartitions - 1, .epoch = 1},
      Used{.keys = {{1, 2}, {~uint64_t{0}, 255}}},
      SameRoots{.id = RequestId{1}, .roots = {{3, 4, 5}, {kPartitions - 1, 1, 2}}},
      OtherRoots{.id = RequestId{1}, .partitions = {3, kPartitions - 1}, .not_yet = {7}},
      OtherRoots{.id = RequestId{2}, .partitions = {}, .not_yet = {}},
      AskDigests{.id = RequestId{1}, .partition = 2, .epoch = 3, .leaves = 64, .numbers = {}},
      AskDigests{.id = RequestId{1}, .partition = 2, .epoch = 3, .leaves = 128, .numbers = {5, 9}},
      Digests{.id = RequestId{1}, .leaves = {1, 2, 3}, .keys = {{{2, "key"}, 7}}},
      Digests{.id = RequestId{1}, .refusal = Refusal::kBusy, .leaves = {}, .keys = {}},
      AskFormer{.id = RequestId{3}, .actors = {{2, 7, ActorId{5}}, {2, 7, ActorId{6}}}},
      AskFormer{.id = RequestId{3}, .actors = {}},
      FormerReply{.id = RequestId{3}, .kept = {0, kPartitions - 1}},
      FormerReply{.id = RequestId{4}, .kept = {}},
      RebuildingReplicas{.partitions = {0, 7, kPartitions - 1}},
      RebuildingReplicas{},
      RegisterTalk{.bytes = "of the register"},
      JoinTalk{.bytes = std::string_view("a\0b", 3)},
      SwimTalk{.bytes = std::string_view("s\0t", 3)},
      Proof{.mac = {0, 1, 255}},
      Together{.frames = frames},
      Together{},
      AskScript{.name = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db"},
      TellScript{
          .name = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", .is_known = true, .body = "return 1"},
      TellScript{.name = "0", .is_known = false, .body = ""},
      ForgetScripts{},
      TellUsers{.records = "records"},
      Started{},
      Stopping{},
      Released{},
      TellSubscribers{.slow_us = -1},
      TellSubscribers{.round = 300,
                      .monitors = true,
                      .slow_us = 10'000,
                      .counts = {{ChannelKind::kChannel, "news", 2},
                                 {ChannelKind::kPattern, "n*", UINT32_MAX},
                                 {ChannelKind::kShard, "", 0}}},
      SubscribersKnown{.round = 300},
      Monitored{.line = R"(1700000000.000000 [0 lua] "get" "k")"},
      SlowCall{.took_us = 12'000, .arguments = {"get", ""}},
      KeysChanged{.keys = {{"cached", {ActorId{7}, 3, 4}, 2}, {"", {}}}},
      TellOption{"lua-time-limit", 1'700'000'000'000, NodeId{2}, "100"},
      LongScript{.runs = true, .is_killable = true, .command = {"fcall", "f", "0"}},
      KillScript{.is_function = true},
      ReportTalk{"\x02\x07\x01"},
      SearchTalk{"\x01\x07"},
      MomentTalk{"\x01\x03\x05\x01\x01"},
      AwaitWrites{300},
      WritesEnded{300},
      ForwardPart{.number = 7, .total_bytes = 9, .offset = 5, .bytes = "part"},
      AskWindow{300},
      NewWindow{.sequence = 300, .sent_us = 5'000'000, .within_us = 250'000},
      Forward{.arguments = {"set", "k", ""}, .is_exact = true, .parts = 7, .long_sizes = {0, 0, 9}},
      UsedEarlier{.hash = 1, .idle_s = 1000},
      UsedEarlier{.hash = 2, .frequency = 255},
      AskBatch{.id = 7, .epoch = 300, .least_term = kMaxTerm},
      TellBatch{.id = 7, .until = kEndPlace, .term = 5, .keys = {{1, "key", "state", false}}},
      ProposeRules{{{.rule = {"bull:*", "bull", 0}, .percent_of_blocks = 90, .bytes = 3000}}},
      Hello{.oldest_protocol = 4,
            .newest_protocol = 5,
            .node = NodeId{1},
            .known = {.at = "db2:1"},
            .client_tls_port = 6380},
      LeaseRequest{.round = 3, .partitions = {{1, 2, 3}, {1023, 0, UINT64_MAX}}},
      LeaseReply{.round = 3, .partitions = {{1, ReceivedDots()}, {7, std::nullopt}}},
      LeaseReply{.passes_over = true},
      Stored{.durable = true, .ids = {7, 8}},
      TeamTalk{.is_last = false, .bytes = "a part"},
      Standing{.sequence = 300,
               .unreached = {NodeId{2}, NodeId{5}},
               .behind = {NodeId{3}},
               .missing_receiver = {NodeId{4}},
               .without_vote = {0, 1023}},
      Standing{.sequence = 1, .is_exact = true, .without_way = {7, 8}, .lost_for_us = 250'000},
      RollCall{{NodeId{2}, NodeId{5}}},
      Forward{.arguments = {"incr", "k"}, .is_exact = true, .is_relayed = true, .relays = 2},
      Forward{.arguments = {"incr", "k"}, .is_exact = true, .place = {3, 8, 7}},
      ForwardReply{.reply = ":1\r\n", .summary = {.version = 99}},
      TellHorizons{{{3, {SomeReceived(), {}}}, {1023, {SomeReceived(), SomeReceived()}}}},
      Forward{
          .sequence = 3, .arguments = {"set", "k", "v"}, .follows = true, .stamp = Hlc::At(1000)},
      Forward{.session = {.named = {{0, "a", ASeen()}, {0, "b", ASeen()}}},
              .arguments = {"eval", "", "2", "a", "b"},
              .user = "ann"},
      ForwardReply{.reply = ":1\r\n", .seen = {.named = {{3, "a", ASeen()}}}},
      Replicate{.id = RequestId{5}, .ref = {0, "lock"}, .wants_durable = true},
      Replicate{.ref = {0, "jobs"}, .delta = Delta{5, {{ActorId{7}, 2}}, ""}, .is_in_place = true},
      Replicate{.container = ARootWithAPage(),
                .delta = Delta{.digest = 5,
                               .cuts = {ItemPlace(9), ItemPlace(12)},
                               .of_more_pages = {{.digest = 6, .dropped = {{ActorId{7}, 2}}}}},
                .is_in_place = true},
      AwaitKey{.wait = 7, .ref = {3, "list"}, .since_ms = 1'700'000'000'000},
      AwaitKey{.wait = 8, .ref = {0, ""}, .is_over = true, .type = Type::kSortedSet},
      KeyReady{.wait = 9, .ref = {15, "zset"}},
      TellLibrary{.name = "mylib", .time_ms = 5, .node = NodeId{3}, .code = "#!lua name=mylib"},
      TellLibrary{.name = "gone", .time_ms = 6, .node = NodeId{4}, .is_deleted = true, .code = ""},
      KeyList{
          .id = RequestId{6}, .complete = false, .database_keys = 0, .next = kEndPlace, .keys = {}},
  };
}

std::string Encoded(const Message& message) {
  std::string out;
  std::visit(
      [&out](const auto& alternative) {
        if constexpr (!std::is_same_v<std::decay_t<decltype(alternative)>, UnknownMessage>) {
          if (!AppendFrame(alternative, out)) std::abort();
        }
      },
      message);
  return out;
}

}  // namespace cartwheel::cluster
