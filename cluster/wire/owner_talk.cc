#include "cluster/wire/owner_talk.h"

#include <utility>

#include "cluster/wire/message_fields.h"

namespace cartwheel::cluster {

bool AppendFrame(const AskNews& message, std::string& out) {
  MessageWriter writer(out);
  writer.U64(message.round).Varint(message.partitions.size());
  for (const auto& [partition, epoch, digest] : message.partitions)
    writer.Little<2>(partition).Varint(epoch).U64(digest);
  return writer.End(MessageType::kAskNews);
}

AskNews TakeAskNews(MessageReader& in) {
  AskNews message{.round = in.U64()};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const AskNews::OfPartition each{in.TakePartition(), in.Varint(), in.U64()};
    in.Require(message.partitions.empty() || message.partitions.back().partition < each.partition);
    message.partitions.push_back(each);
  }
  return message;
}

bool AppendFrame(const TellNews& message, std::string& out) {
  MessageWriter writer(out);
  writer.U64(message.round).U8(message.passes_over ? 1 : 0).Varint(message.partitions.size());
  for (const auto& [partition, received] : message.partitions) {
    writer.Little<2>(partition).U8(received ? 1 : 0);
    if (received) writer.Value(*received);
  }
  return writer.End(MessageType::kTellNews);
}

TellNews TakeTellNews(MessageReader& in) {
  TellNews message{.round = in.U64(), .passes_over = in.Flag()};
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const Partition partition = in.TakePartition();
    in.Require(message.partitions.empty() || message.partitions.back().partition < partition);
    message.partitions.push_back({partition});
    if (in.Flag()) message.partitions.back().received = in.Received();
  }
  return message;
}

bool AppendFrame(const AskPromise& message, std::string& out) {
  return MessageWriter(out)
      .Little<2>(message.partition)
      .Varint(message.epoch)
      .Varint(message.term)
      .End(MessageType::kAskPromise);
}

AskPromise TakeAskPromise(MessageReader& in) {
  return {in.TakePartition(), in.Varint(), in.TakeTerm()};
}

bool AppendFrame(const TellPromise& message, std::string& out) {
  MessageWriter writer(out);
  writer.Little<2>(message.partition).Varint(message.asked).Varint(message.promised);
  writer.U8(static_cast<uint8_t>(message.refusal));
  if (message.received) writer.Value(*message.received);
  return writer.End(MessageType::kTellPromise);
}

TellPromise TakeTellPromise(MessageReader& in) {
  TellPromise message{in.TakePartition(), in.TakeTerm(), in.TakeTerm(), in.TakeRefusal()};
  if (!in.empty()) message.received = in.Received();
  return message;
}

bool AppendFrame(const Stored& message, std::string& out) {
  return MessageWriter(out)
      .U8(message.durable ? 1 : 0)
      .Digests(message.ids)
      .End(MessageType::kStored);
}

Stored TakeStored(MessageReader& in) {
  return {in.Flag(), in.Digests()};
}

bool AppendFrame(const TeamTalk& message, std::string& out) {
  return MessageWriter(out)
      .U8(message.is_last ? 1 : 0)
      .Bytes(message.bytes)
      .End(MessageType::kTeamTalk);
}

bool AppendFrame(const Standing& message, std::string& out) {
  MessageWriter writer(out);
  writer.Varint(message.sequence);
  for (const std::vector<NodeId>* const nodes :
       {&message.unreached, &message.behind, &message.missing_receiver}) {
    writer.Varint(nodes->size());
    for (const NodeId node : *nodes) writer.Name(node);
  }
  return writer.Partitions(message.without_vote).End(MessageType::kStanding);
}

Standing TakeStanding(MessageReader& in) {
  Standing message{.sequence = in.Varint()};
  for (std::vector<NodeId>* const nodes :
       {&message.unreached, &message.behind, &message.missing_receiver}) {
    for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
      const auto node = in.Name<NodeId>();
      in.Require(nodes->empty() || nodes->back() < node);
      nodes->push_back(node);
    }
  }
  message.without_vote = in.Partitions();
  return message;
}

bool AppendFrame(const TellHorizons& message, std::string& out) {
  MessageWriter writer(out);
  writer.Varint(message.partitions.size());
  for (const auto& [partition, horizon] : message.partitions)
    writer.Little<2>(partition).Value(horizon.of_any).Value(horizon.of_majority);
  return writer.End(MessageType::kTellHorizons);
}

TellHorizons TakeTellHorizons(MessageReader& in) {
  TellHorizons message;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const Partition partition = in.TakePartition();
    in.Require(message.partitions.empty() || message.partitions.back().partition < partition);
    message.partitions.push_back({partition, {in.Received(), in.Received()}});
  }
  return message;
}

}  // namespace cartwheel::cluster
