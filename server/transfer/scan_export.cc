#include "server/transfer/rdb_export.h"

#include "server/ops/rdb_objects.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/redis_dump.h"
#include "server/text/crc64.h"
#include "server/text/text.h"
#include "server/transfer/field_expiries.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kRepeatReadUs = 250'000;
constexpr int kMostReadAttempts = 40;

}  // namespace

RdbExport::RdbExport(const Options& options) : options_(options) {
  Ask({Asked::Kind::kFunctions});
  for (int i = 0; i < options.databases; ++i) {
    Ask({Asked::Kind::kSelect, std::to_string(i)});
    Ask({Asked::Kind::kSize});
  }
}

void RdbExport::Ask(Asked asked) {
  using enum Asked::Kind;
  const std::string& argument = asked_.emplace_back(std::move(asked)).argument;
  switch (asked_.back().kind) {
    case kSelect: return AppendRequest({"select", argument}, requests_);
    case kSize: return AppendRequest({"dbsize"}, requests_);
    case kFunctions: return AppendRequest({"function", "dump"}, requests_);
    case kKey: return AppendRequest({"dyn.dump", argument}, requests_);
    case kPage:
      return AppendRequest(
          {"dyn.quorum", "pr", std::to_string(options_.owners), "scan", argument, "count", "256"},
          requests_);
  }
}

std::string RdbExport::TakeRequests(int64_t now_us) {
  if (!refused_.empty() && now_us >= repeat_at_us_) {
    repeat_at_us_ = now_us + kRepeatReadUs;
    for (Asked& asked : std::exchange(refused_, {})) Ask(std::move(asked));
  }
  return std::exchange(requests_, {});
}

std::string RdbExport::OnReplies(std::string_view bytes) {
  std::string out;
  if (is_done_) return out;
  replies_.Feed(bytes);
  for (; !asked_.empty() && error_.empty(); asked_.pop_front()) {
    const auto reply = replies_.Next();
    if (!reply) break;
    Take(asked_.front(), *reply, out);
  }
  const bool has_database = asked_.empty() && refused_.empty() && error_.empty();
  if (has_database && ++database_ < options_.databases) {
    names_database_ = true;
    Ask({Asked::Kind::kSelect, std::to_string(database_)});
    Ask({Asked::Kind::kPage, "0"});
  }
  is_done_ = database_ == options_.databases;
  if (is_done_) out += static_cast<char>(RdbOpcode::kEnd);
  crc_ = Crc64(out, crc_);
  if (is_done_) cluster::ByteWriter(out).U64(crc_);
  return out;
}

void RdbExport::Take(Asked& asked, const FlatReply& reply, std::string& out) {
  using enum Asked::Kind;
  if (asked.kind == kSize) {
    keys_expected_ += static_cast<uint64_t>(ParseInteger(reply.text).value_or(0));
  } else if (reply.is_error && asked.kind != kSelect && MayPass(reply.text) &&
             ++asked.attempts < kMostReadAttempts) {
    refused_.push_back(std::move(asked));
  } else if (asked.kind == kKey) {
    TakeKey(asked.argument, reply, out);
  } else if (reply.is_error) {
    error_ = reply.text;
  } else if (asked.kind == kFunctions) {
    out.append(options_.format == RdbFormat::kValkey9 ? "VALKEY080" : "REDIS0010")
        .append(reply.text, 0, reply.text.size() - kDumpFooterBytes);
  } else if (asked.kind == kPage) {
    for (size_t i = 1; i < reply.items.size(); ++i) Ask({kKey, reply.items[i]});
    const Asked next{kPage, reply.items[0]};
    if (next.argument != "0") refused_.empty() ? Ask(next) : refused_.push_back(next);
  }
}

void RdbExport::TakeKey(const std::string& key, const FlatReply& reply, std::string& out) {
  if (reply.is_null) return;  // deleted since it was listed
  const auto database = static_cast<uint64_t>(database_);
  if (reply.items.size() != 2 || reply.items[1].size() <= kDumpFooterBytes) {
    error_ = NameOfKey(database, key) + " cannot be read: " + reply.text;
    return;
  }
  if (std::exchange(names_database_, false)) {
    out += static_cast<char>(RdbOpcode::kDatabase);
    AppendRdbLength(database, out);
  }
  if (const auto expire_at = ParseInteger(reply.items[0]); expire_at >= 0)
    cluster::ByteWriter(out)
        .U8(std::to_underlying(RdbOpcode::kExpiryMs))
        .U64(static_cast<uint64_t>(*expire_at));
  std::string_view payload = reply.items[1];
  SplitHash hash;
  if (HasExpiringFields(payload) && options_.note_field_expiries) {
    options_.note_field_expiries({static_cast<cluster::Database>(database), key});
    hash = SplitFieldExpiries(payload);
    payload = hash.payload;
  }
  if (HasExpiringFields(payload) &&
      (options_.format == RdbFormat::kValkey9) !=
          (payload[0] == static_cast<char>(RdbObject::kHashExpiringInValkey)))
    error_ = "rdb-format has changed meanwhile, or differs between the nodes";
  out += payload[0];
  AppendRdbLength(key.size(), out);
  out.append(key).append(payload, 1, payload.size() - 1 - kDumpFooterBytes);
  ++keys_;
}

}  // namespace cartwheel::server
