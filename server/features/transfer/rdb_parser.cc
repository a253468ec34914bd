#include "server/features/transfer/rdb_parser.h"

#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "server/ops/module_value.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/redis_dump.h"
#include "server/text/crc64.h"
#include "server/text/text.h"

namespace cartwheel::server {

std::string RdbPiece::Payload() const {
  std::string payload(1, static_cast<char>(object));
  payload.reserve(bytes.size() + 2 * kDumpFooterBytes);
  payload += before_count;
  if (!shape.head.empty()) AppendRdbLength(items, payload);
  payload += bytes;
  AppendDumpFooter(payload);
  return payload;
}

RdbParser::Status RdbParser::Parse(std::string_view input) {
  RdbCursor in(input);
  consumed_ = 0;
  const Status status = version_ == 0 ? ParseHeader(in)
                        : items_left_ ? ParsePiece(in)
                                      : ParseEntry(in);
  if (in.state() == RdbCursor::State::kShort) return Status::kIncomplete;
  if (!in.ok()) return Fail("the data are damaged");
  if (status == Status::kError) return status;
  consumed_ = in.taken().size();
  crc_ = Crc64(in.taken(), crc_);
  return status;
}

// A later version is read too. What it has added ends the reading as an unknown type.
RdbParser::Status RdbParser::ParseHeader(RdbCursor& in) {
  const std::string_view header = in.Take(9);
  is_valkey_ = header.starts_with("VALKEY");
  if (is_valkey_ || header.starts_with("REDIS"))
    std::from_chars(header.begin() + (is_valkey_ ? 6 : 5), header.end(), version_);
  return version_ > 0 ? Status::kOther
                      : Fail("this is neither an RDB file nor an append-only file");
}

// An entry that is cut short is parsed again, which sets the same fields again.
RdbParser::Status RdbParser::ParseEntry(RdbCursor& in) {
  using enum RdbOpcode;
  const auto byte = static_cast<uint8_t>(in.Little(1));
  switch (RdbOpcode{byte}) {
    case kKeyMetadata: in.Skip(is_valkey_ ? "s(nn)" : "(4M)"); break;
    case kSlotSizes: in.Skip("nnn"); break;
    case kModuleData: in.Skip("nM"); break;
    case kIdleTime: in.Skip("n"); break;
    case kFrequency: in.Take(1); break;
    case kNote: ParseNote(in); break;
    case kTableSizes: in.Skip("nn"); break;
    case kExpiryMs: next_expiry_ = static_cast<int64_t>(in.Little(8)); break;
    case kExpirySeconds: next_expiry_ = static_cast<int64_t>(in.Little(4) * 1000); break;
    case kDatabase: piece_.database = in.Number(); break;
    case kFunction: text_ = in.String(); return Status::kFunction;
    case kEnd: return ParseEnd(in);
    default: return ParseKey(RdbObject{byte}, in);
  }
  return Status::kOther;
}

void RdbParser::ParseNote(RdbCursor& in) {
  if (in.String() != "repl-stream-db") {
    in.Skip("s");
  } else if (const auto database = ParseInteger(in.String()); database >= 0) {
    stream_database_ = static_cast<uint64_t>(*database);
  }
}

RdbParser::Status RdbParser::ParseKey(RdbObject object, RdbCursor& in) {
  piece_.object = object;
  piece_.shape = ShapeOf(object, is_valkey_);
  if (piece_.shape.item.empty())
    return Fail(fmt::format("the type {} of RDB version {} is unknown", static_cast<int>(object),
                            version_));
  piece_.key = in.String();
  if (object == RdbObject::kModule && IsKnownModule(RdbCursor(in).Number()))
    piece_.shape = {"", "nM"};
  const bool has_time = piece_.shape.head.starts_with('8');
  piece_.before_count = in.Take(has_time ? 8 : 0);
  const uint64_t items = in.Skip(piece_.shape.head.substr(has_time ? 1 : 0));
  if (!in.ok()) return Status::kIncomplete;
  piece_.expire_at = std::exchange(next_expiry_, std::nullopt);
  items_left_ = items;
  return Status::kOther;
}

RdbParser::Status RdbParser::ParsePiece(RdbCursor& in) {
  uint64_t left = *items_left_;
  while (left > 0 && in.ok() && in.taken().size() < kPieceBytes &&
         in.expanded_bytes() < kExpandedPieceBytes) {
    if (piece_.shape.item != "m") {
      in.Skip(piece_.shape.item);
      --left;
    } else if (!in.SkipModuleField()) {
      left = 0;
    }
  }
  if (left == 0) in.Skip(piece_.shape.tail);
  if (!in.ok()) return Status::kIncomplete;
  piece_.items = *items_left_ - left;
  piece_.bytes = in.taken();
  piece_.is_first = std::exchange(piece_.is_last, left == 0);
  items_left_ = left == 0 ? std::nullopt : std::optional(left);
  return Status::kPiece;
}

RdbParser::Status RdbParser::ParseEnd(RdbCursor& in) {
  constexpr int64_t kFirstVersionWithChecksum = 5;
  const uint64_t crc = Crc64(in.taken(), crc_);
  const uint64_t stored = version_ < kFirstVersionWithChecksum ? 0 : in.Little(8);
  return stored == 0 || stored == crc ? Status::kEnd
                                      : Fail("the checksum is wrong");  // 0: rdbchecksum no
}

RdbParser::Status RdbParser::Fail(std::string why) {
  text_ = std::move(why);
  return Status::kError;
}

}  // namespace cartwheel::server
