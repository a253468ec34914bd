#include "cluster/decision/team_talk.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "cluster/base/levels.h"
#include "cluster/replica/record_store.h"
#include "cluster/team/entry.h"
#include "cluster/wire/message_codec.h"

namespace cartwheel::cluster {
namespace {

// The fields of one kind of TeamWord, in their order on the wire.
template <typename Word>
auto FieldsOf(Word& word) {
  using Kind = std::remove_const_t<Word>;
  if constexpr (std::is_same_v<Kind, LogPrepare>) {
    return std::tie(word.term, word.epoch);
  } else if constexpr (std::is_same_v<Kind, LogPromise>) {
    return std::tie(word.term, word.has_lost_data, word.log_term, word.start, word.entries,
                    word.leases);
  } else if constexpr (std::is_same_v<Kind, LogAppend>) {
    return std::tie(word.term, word.epoch, word.is_unanimous, word.start, word.chosen, word.after,
                    word.entries);
  } else if constexpr (std::is_same_v<Kind, LogAck>) {
    return std::tie(word.term, word.stored, word.applied, word.skipped);
  } else if constexpr (std::is_same_v<Kind, LogRefusal>) {
    return std::tie(word.term, word.reason, word.highest_term, word.after);
  } else if constexpr (std::is_same_v<Kind, Sounding>) {
    return std::tie(word.round);
  } else if constexpr (std::is_same_v<Kind, Sounded>) {
    return std::tie(word.round, word.highest_term, word.vote);
  } else if constexpr (std::is_same_v<Kind, AskHoldings> || std::is_same_v<Kind, RevokeLease>) {
    return std::tie(word.term);
  } else if constexpr (std::is_same_v<Kind, Holdings>) {
    return std::tie(word.term, word.is_of_all, word.words);
  } else if constexpr (std::is_same_v<Kind, AskLease>) {
    return std::tie(word.term, word.round, word.unsettled);
  } else if constexpr (std::is_same_v<Kind, LeaseGrant>) {
    return std::tie(word.round, word.is_granted, word.is_of_holder, word.end, word.words);
  } else if constexpr (std::is_same_v<Kind, LeaseEnded>) {
    return std::tie(word.term, word.round);
  } else if constexpr (std::is_same_v<Kind, AskRelease> || std::is_same_v<Kind, ReleasedUpTo>) {
    return std::tie(word.index);
  } else if constexpr (std::is_same_v<Kind, PassHandOver>) {
    return std::tie(word.heir, word.words);
  } else {
    return std::tie(word.words);
  }
}

template <typename Number>
void PutField(Number number, std::string& out) {
  ByteWriter(out).Varint(static_cast<uint64_t>(number));
}

void PutField(NodeId node, std::string& out) {
  ByteWriter(out).Name(node);
}

void PutField(const std::vector<std::string_view>& entries, std::string& out) {
  ByteWriter writer(out);
  writer.Varint(entries.size());
  for (const std::string_view entry : entries) writer.Bytes(entry);
}

void PutField(const std::vector<Partition>& partitions, std::string& out) {
  PutField(partitions.size(), out);
  for (const Partition partition : partitions) PutField(partition, out);
}

void PutField(const decltype(LogPromise::leases)& leases, std::string& out) {
  if (!leases) return;
  PutField(leases->size(), out);
  for (const auto& [node, left_us] : *leases)
    ByteWriter(out).Name(node).Varint(static_cast<uint64_t>(left_us));
}

void PutField(const TellReceived& words, std::string& out) {
  AppendFrame(words, out);
}

// Refuses a number above kMaxDotNumber (2^62 - 1), so that adding two numbers cannot overflow.
void TakeField(ByteReader& in, uint64_t& number) {
  number = in.Varint();
  in.Require(number <= kMaxDotNumber);
}

void TakeField(ByteReader& in, NodeId& node) {
  node = in.Name<NodeId>();
}

void TakeField(ByteReader& in, bool& flag) {
  flag = in.Flag();
}

void TakeField(ByteReader& in, LogRefusal::Reason& reason) {
  reason = LogRefusal::Reason{in.U8()};
  in.Require(reason <= LogRefusal::Reason::kNotUnanimous);
}

void TakeField(ByteReader& in, Sounded::Vote& vote) {
  vote = Sounded::Vote{in.U8()};
  in.Require(vote <= Sounded::Vote::kRebuilds);
}

void TakeField(ByteReader& in, std::vector<std::string_view>& entries) {
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) entries.push_back(in.Bytes());
}

void TakeField(ByteReader& in, std::vector<Partition>& partitions) {
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const uint64_t partition = in.Varint();
    in.Require(partition < kPartitions && (partitions.empty() || partitions.back() < partition));
    partitions.push_back(static_cast<Partition>(partition));
  }
}

void TakeField(ByteReader& in, decltype(LogPromise::leases)& leases) {
  if (in.empty()) return;
  leases.emplace();
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const auto node = in.Name<NodeId>();
    const uint64_t left_us = in.Varint();
    in.Require(std::cmp_less_equal(left_us, kSecondUs));
    leases->emplace_back(node, static_cast<int64_t>(left_us));
  }
}

void TakeField(ByteReader& in, TellReceived& words) {
  const std::string_view rest = in.Rest();
  const auto frame = PeekFrame(rest);
  if (!frame || kFrameHead + frame->payload.size() != rest.size()) return in.Fail();
  auto message = DecodeMessage(*frame);
  auto* const told = message ? std::get_if<TellReceived>(&*message) : nullptr;
  told == nullptr ? in.Fail() : void(words = std::move(*told));
}

bool IsSound(const auto& /*word*/) {
  return true;
}

bool IsSound(const LogPromise& promise) {
  std::vector<LoggedWrite> writes;
  return promise.log_term <= promise.term &&
         std::ranges::all_of(promise.entries, [&](std::string_view entry) {
           return ParseEntry(entry, writes) && IsWholeEntry(entry);
         });
}

// The entries are not checked here. TeamReplica parses those that are new to this node.
bool IsSound(const LogAppend& append) {
  return append.start <= append.after && append.chosen <= append.after + append.entries.size();
}

bool IsSound(const LogAck& ack) {
  return ack.applied <= ack.stored;
}

template <size_t kIndex = 0>
void TakeWord(uint8_t kind, ByteReader& in, TeamWord& out) {
  if constexpr (kIndex == std::variant_size_v<TeamWord>) {
    in.Fail();
  } else if (kind != kIndex) {
    TakeWord<kIndex + 1>(kind, in, out);
  } else {
    auto& word = out.emplace<kIndex>();
    std::apply([&in](auto&... fields) { (TakeField(in, fields), ...); }, FieldsOf(word));
    if constexpr (requires { word.term; })
      in.Require(word.term != kNoTerm && word.term <= kMaxTerm);
    in.Require(in.ok() && IsSound(std::as_const(word)));
  }
}

}  // namespace

void AppendTeamMessage(const TeamId& team, uint64_t epoch, const TeamWord& word, std::string& out) {
  ByteWriter writer(out);
  writer.U8(static_cast<uint8_t>(team.size()));
  for (const NodeId owner : team) writer.Name(owner);
  writer.Varint(epoch).U8(static_cast<uint8_t>(word.index()));
  const auto put_all = [&out](const auto&... fields) { (PutField(fields, out), ...); };
  std::visit([&](const auto& each) { std::apply(put_all, FieldsOf(each)); }, word);
}

std::optional<TeamMessage> DecodeTeamMessage(std::string_view bytes) {
  ByteReader in(bytes);
  TeamMessage message;
  const uint8_t owners = in.U8();
  in.Require(owners > 0 && owners <= kMaxCopies);
  for (uint8_t i = 0; i < owners && in.ok(); ++i) message.team.push_back(in.Name<NodeId>());
  message.epoch = in.Varint();
  TakeWord(in.U8(), in, message.word);
  if (!in.ok() || !in.empty()) return std::nullopt;
  return message;
}

void TeamMessageFramer::Send(NodeId to, const TeamId& team, uint64_t epoch, const TeamWord& word) {
  if (!peers_.outbox().HasRoom(to)) return;
  encoded_.clear();
  AppendTeamMessage(team, epoch, word, encoded_);
  for (std::string_view rest = encoded_; !rest.empty();) {
    const std::string_view part = rest.substr(0, most_bytes_of_part_);
    rest.remove_prefix(part.size());
    peers_.Send(to, TeamTalk{.is_last = rest.empty(), .bytes = part});
  }
}

std::optional<TeamMessage> TeamMessageFramer::Take(NodeId from, const TeamTalk& part) {
  if (part.is_last && !parts_.contains(from)) return DecodeTeamMessage(part.bytes);
  parts_[from] += part.bytes;
  if (!part.is_last) return std::nullopt;
  joined_ = std::move(parts_.extract(from).mapped());
  return DecodeTeamMessage(joined_);
}

void TeamMessageFramer::Trim() {
  GiveBackLarge(joined_);
  GiveBackLarge(encoded_);
}

}  // namespace cartwheel::cluster
