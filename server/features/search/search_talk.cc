#include "server/features/search/search_talk.h"

#include <boost/mp11/algorithm.hpp>
#include <tuple>
#include <utility>

#include "server/peers/member.h"
#include "server/peers/node_driver.h"
#include "server/stats/talk_fields.h"

namespace cartwheel::server {
namespace {

// Writes or reads the fields of one message.
class SearchCodec {
 public:
  explicit SearchCodec(cluster::ByteWriter& out) : out_(&out) {}
  explicit SearchCodec(cluster::ByteReader& in) : in_(&in) {}

  void Of(TellDefinition& it) {
    LatestValue& record = it.record;
    Plain(record.name, record.time_ms, record.node, record.is_deleted, record.value, it.question);
  }
  void Of(DefinitionKnown& it) { Plain(it.question); }
  void Of(AskShare& it) {
    ShareOrder& order = it.order;
    Plain(it.search, it.share, order.index, order.version.time_ms, order.version.node,
          order.is_exact, order.tagging_epoch, it.setting.kind, it.setting.protocol,
          it.setting.default_dialect, it.words);
    Partitions(order.partitions);
    Require(it.setting.kind <= SearchKind::kInfo);
  }
  void Of(TellShare& it) {
    Plain(it.search, it.share, it.kind, it.rows, it.why, it.total, it.skipped, it.unfit);
    Partitions(it.served);
    Require(it.kind <= TellShare::Kind::kFailed);
  }
  void Of(CancelSearch& it) { Plain(it.search); }
  void Of(WantTerm& it) {
    Plain(it.partition);
    Require(it.partition < cluster::kPartitions);
  }
  void Of(AskCursor& it) {
    Plain(it.question, it.index, it.cursor, it.deletes, it.count, it.protocol);
  }
  void Of(TellCursor& it) { Plain(it.question, it.reply); }

 private:
  void Plain(auto&... fields) {
    ((out_ != nullptr ? PutTalk(fields, *out_) : TakeTalk(fields, *in_)), ...);
  }
  void Require(bool holds) {
    if (in_ != nullptr) in_->Require(holds);
  }
  void Partitions(cluster::PartitionSet& partitions) {
    const cluster::PartitionSet all = partitions;
    for (size_t first = 0; first < all.size(); first += 64) {
      uint64_t word = (all >> first & cluster::PartitionSet(UINT64_MAX)).to_ullong();
      Plain(word);
      partitions |= cluster::PartitionSet(word) << first;
    }
  }

  cluster::ByteWriter* out_ = nullptr;
  cluster::ByteReader* in_ = nullptr;
};

}  // namespace

std::string EncodeSearchMessage(SearchMessage message) {
  std::string bytes;
  cluster::ByteWriter out(bytes);
  out.U8(static_cast<uint8_t>(message.index()));
  std::visit([&out](auto& it) { SearchCodec(out).Of(it); }, message);
  return bytes;
}

std::optional<SearchMessage> DecodeSearchMessage(std::string_view bytes) {
  constexpr size_t kKinds = std::variant_size_v<SearchMessage>;
  cluster::ByteReader in(bytes);
  const size_t kind = in.U8();
  if (kind >= kKinds) return std::nullopt;
  SearchMessage message;
  boost::mp11::mp_with_index<kKinds>(
      kind, [&](auto index) { SearchCodec(in).Of(message.emplace<index>()); });
  return in.ok() ? std::optional(std::move(message)) : std::nullopt;
}

bool AllKnowSearch(const Member& member) {
  return !member.has_peers() || member.node().peers().version().AllSpeak(cluster::kExactProtocol);
}

bool SendSearchMessage(const Member& member, cluster::NodeId peer, SearchMessage message) {
  return member.links().contains(peer) && AllKnowSearch(member) &&
         member.node().peers().SendAnyway(
             peer, cluster::SearchTalk{EncodeSearchMessage(std::move(message))});
}

std::string JoinWords(Args words) {
  std::string joined;
  cluster::ByteWriter out(joined);
  for (const std::string_view word : words) out.Bytes(word);
  return joined;
}

std::vector<std::string_view> SplitWords(std::string_view joined) {
  std::vector<std::string_view> words;
  for (cluster::ByteReader in(joined); !in.empty();) words.push_back(in.Bytes());
  return words;
}

}  // namespace cartwheel::server
