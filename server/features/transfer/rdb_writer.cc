#include "server/features/transfer/rdb_writer.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/base/stored_name.h"
#include "cluster/record/pages.h"
#include "cluster/record/shown_value.h"
#include "cluster/record/small_collection.h"
#include "cluster/record/string_bytes.h"
#include "server/features/transfer/field_expiries.h"
#include "server/features/transfer/talk.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/redis_dump.h"
#include "server/text/crc64.h"

namespace cartwheel::server {
namespace {

bool HidesSiblings(const cluster::Container& container, int64_t time_ms) {
  if (container.versions.size() < 2 || cluster::HasSiblingsThatUnite(container, time_ms))
    return false;
  const cluster::Version* first = nullptr;
  return std::ranges::any_of(container.versions, [&](const cluster::Version& version) {
    if (cluster::IsExpired(version.expire_at, time_ms)) return false;
    if (first == nullptr) first = &version;
    return version.value_dot != first->value_dot;
  });
}

bool HasLossesInDump(cluster::Collection& stream, const EncodingLimits& limits) {
  bool has_losses = false;
  stream.ForEach([&](const cluster::Item& item) { has_losses |= IsLostInDump(item, limits); });
  return has_losses;
}

}  // namespace

void RdbWriter::Losses::Note(const cluster::KeyRef& ref) {
  if (keys++ == 0) first_key = NameOfKey(ref.database, ref.key);
}

RdbWriter::RdbWriter(Options options, std::string_view functions) : options_(std::move(options)) {
  const bool is_for_valkey = options_.limits.has_hashes_of_valkey && !options_.note_field_expiries;
  out_.append(is_for_valkey ? "VALKEY080" : "REDIS0010")
      .append(functions, 0, functions.size() - kDumpFooterBytes);
}

void RdbWriter::AddPieces(std::string_view bytes, int64_t time_ms) {
  cluster::ByteReader in(bytes);
  while (const auto piece = TakePiece(in)) Add(*piece, time_ms);
  if (!in.ok()) error_ = "a node has sent ill-formed records";
}

void RdbWriter::Add(const Piece& piece, int64_t time_ms) {
  const cluster::KeyRef ref{piece.ref().database, cluster::ClientNameOf(piece.ref().key)};
  if (!DecodeContainer(piece.container, container_) ||
      (piece.kind == Piece::Kind::kRecord && large_)) {
    error_ = NameOfKey(ref.database, ref.key) + " has an ill-formed record";
  } else if (piece.kind == Piece::Kind::kRecord) {
    AddRecord(ref, time_ms);
  } else if (large_) {
    AddOfLarge(ref, piece);
  }
}

void RdbWriter::AddRecord(const cluster::KeyRef& ref, int64_t time_ms) {
  // Only the pages tell the type. Any type shows whether a string or an expiry hides them.
  if (container_.paging) container_.paging->type = cluster::Type::kList;
  std::string text;
  const auto value = cluster::ShownValue(container_, time_ms, text);
  if (!value) return;
  if (HidesSiblings(container_, time_ms)) of_siblings_.Note(ref);
  value_.clear();
  if (value->type == cluster::Type::kString) {
    if (!value->is_plain()) text = cluster::WholeBytesOf(*value);
    value_ += static_cast<char>(RdbObject::kString);
    AppendRdbString(value->is_plain() ? value->bytes : text, value_);
    AddKey(ref, value->expire_at, value_);
  } else if (value->type == cluster::Type::kBloom && !container_.paging) {
    AddPayload(ref, value->expire_at, EncodeRedisDump(*value, nullptr, options_.limits));
  } else if (container_.paging) {
    large_ = Large{PagedDump(container_, options_.limits, value->bytes), value->expire_at};
  } else if (cluster::SmallCollection items(&container_, value->type, {}); items.size() > 0) {
    if (value->type == cluster::Type::kStream && HasLossesInDump(items, options_.limits))
      of_streams_.Note(ref);
    AddPayload(ref, value->expire_at, EncodeRedisDump(*value, &items, options_.limits));
  }
}

void RdbWriter::AddOfLarge(const cluster::KeyRef& ref, const Piece& piece) {
  PagedDump& dump = large_->dump;
  cluster::Container page = cluster::PartOf(container_, piece.range);
  if (piece.kind == Piece::Kind::kCountedPage && !large_->has_begun) return dump.Count(page);
  if (!std::exchange(large_->has_begun, true)) {
    const std::string beginning = dump.Begin(!options_.note_field_expiries);
    if (beginning.empty()) return large_.reset();
    if (options_.note_field_expiries && dump.has_expiring_fields())
      options_.note_field_expiries({ref.database, std::string(ref.key)});
    if (dump.has_losses()) of_streams_.Note(ref);
    AddKey(ref, large_->expire_at, beginning);
  }
  if (piece.kind == Piece::Kind::kPage) return dump.Append(page, out_);
  if (!dump.End(out_)) error_ = NameOfKey(ref.database, ref.key) + " differs between its owners";
  large_.reset();
}

void RdbWriter::AddPayload(const cluster::KeyRef& ref, cluster::ExpireAt expire_at,
                           std::string_view payload) {
  SplitHash hash;
  if (HasExpiringFields(payload) && options_.note_field_expiries) {
    options_.note_field_expiries({ref.database, std::string(ref.key)});
    hash = SplitFieldExpiries(payload);
    payload = hash.payload;
  }
  if (HasExpiringFields(payload) &&
      options_.limits.has_hashes_of_valkey !=
          (payload[0] == static_cast<char>(RdbObject::kHashExpiringInValkey)))
    error_ = "rdb-format has changed meanwhile, or differs between the nodes";
  AddKey(ref, expire_at, payload.substr(0, payload.size() - kDumpFooterBytes));
}

// The key stands between the value's first byte, its type, and the rest.
void RdbWriter::AddKey(const cluster::KeyRef& ref, cluster::ExpireAt expire_at,
                       std::string_view value) {
  if (std::exchange(database_, ref.database) != ref.database) {
    out_ += static_cast<char>(RdbOpcode::kDatabase);
    AppendRdbLength(ref.database, out_);
  }
  if (expire_at != cluster::kNoExpiry)
    cluster::ByteWriter(out_)
        .U8(std::to_underlying(RdbOpcode::kExpiryMs))
        .U64(static_cast<uint64_t>(expire_at));
  out_ += value[0];
  AppendRdbLength(ref.key.size(), out_);
  out_.append(ref.key).append(value, 1);
  ++keys_;
}

void RdbWriter::End() {
  if (std::exchange(is_done_, true)) return;
  out_ += static_cast<char>(RdbOpcode::kEnd);
  cluster::ByteWriter(out_).U64(Crc64(out_, crc_));
}

std::string RdbWriter::DescribeDropped() const {
  std::string text;
  const auto add = [&text](std::string_view what, const Losses& losses) {
    if (losses.keys == 0) return;
    text += fmt::format("{}{}: {}, such as {}", text.empty() ? "" : "; ", what, losses.keys,
                        losses.first_key);
  };
  add("an RDB file has only the value that GET shows. Keys with other siblings", of_siblings_);
  add("only rdb-format redis-8.8 has all of a stream. Streams that lose idempotent producers, or "
      "the times at which consumers were active",
      of_streams_);
  return text;
}

std::string RdbWriter::Take() {
  crc_ = Crc64(out_, crc_);
  return std::exchange(out_, {});
}

}  // namespace cartwheel::server
