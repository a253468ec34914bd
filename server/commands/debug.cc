// DEBUG: what the tests of applications and clients ask of a server. It looks at this node's
// replica.
#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "cluster/record/block_record.h"
#include "cluster/record/chunked_value.h"
#include "cluster/record/hyperloglog.h"
#include "cluster/record/string_bytes.h"
#include "cluster/replica/database_walk.h"
#include "cluster/replica/replica.h"
#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/execute/stored_items.h"
#include "server/features/transfer/saves.h"
#include "server/features/transfer/transfers.h"
#include "server/invoke/pauses.h"
#include "server/json/json_printer.h"
#include "server/ops/encodings.h"
#include "server/peers/member.h"
#include "server/script/sha1.h"
#include "server/table/handlers.h"
#include "server/text/damaged_record.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// As C's atof: what does not start like a number is 0.
double LeadingNumber(std::string_view text) {
  double value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return std::isfinite(value) ? value : 0;
}

void DebugSleep(CommandContext& context, Clients& clients, Pauses& pauses) {
  constexpr double kLongestSeconds = 1e9;
  const double seconds = std::clamp(LeadingNumber(context.args[2]), 0.0, kLongestSeconds);
  const int64_t until_us = context.now.monotonic_us + static_cast<int64_t>(seconds * 1e6);
  if (until_us > context.now.monotonic_us) pauses.Stall(until_us);
  if (context.session.exec.is_running || until_us == context.now.monotonic_us) {
    context.reply.Ok();
  } else {
    clients.Block(context.session, until_us, OkReply().bytes);
  }
}

void DebugObject(CommandContext& context, const Config& config, cluster::Replica& replica,
                 const Member& member) {
  const std::string name =
      member.tagging().StoredNameOf({context.session.database, context.args[2]});
  const cluster::KeyRef ref{context.session.database, name};
  replica.page_work().FinishSweep(ref);
  const size_t bytes = replica.RecordBytes(ref);
  cluster::Loaded loaded;
  const auto value = replica.Load(ref, context.now.unix_ms(), loaded);
  if (!value) return context.reply.Error(DamagedRecord(ref, value.error()));
  if (!*value) return context.reply.Error("ERR no such key");
  const auto items = OpenItems(replica, loaded, (*value)->type);
  context.reply.SimpleString(fmt::format("Value at:0x0 refcount:1 encoding:{} serializedlength:{}",
                                         NameOfEncoding(**value, items.get(), EncodingsOf(config)),
                                         bytes + items->stored_bytes().value_or(0)));
}

// Equal for values that clients cannot tell apart, however they were written.
std::string DigestOfValue(const cluster::Value& value, cluster::Collection& items) {
  if (JsonDocument document(items); value.type == cluster::Type::kJson)
    return Sha1Hex("json " + JsonOfNode(document, document.Root()));
  if (cluster::IsChunked(value.type))
    return Sha1Hex(fmt::format("{} {}", NameOf(value.type), cluster::WholeBytesOf(items)));
  std::vector<std::string> parts;
  items.ForEach([&parts](const cluster::Item& item) {
    parts.push_back(fmt::format("{} {} {} {}{}", item.score, item.name.size(), item.value.size(),
                                item.name, item.value));
  });
  if (value.type != cluster::Type::kList) std::ranges::sort(parts);
  std::string all = fmt::format("{} {}", NameOf(value.type), cluster::WholeBytesOf(value));
  for (const std::string& part : parts) all += part;
  return Sha1Hex(all);
}

constexpr std::string_view kDigestOfNothing = "0000000000000000000000000000000000000000";

std::expected<std::string, std::string> DigestOfKey(cluster::Replica& replica,
                                                    const cluster::KeyRef& ref, Now now) {
  replica.page_work().FinishSweep(ref);
  cluster::Loaded loaded;
  const auto value = replica.Load(ref, now.unix_ms(), loaded);
  if (!value) return std::unexpected(DamagedRecord(ref, value.error()));
  return *value ? DigestOfValue(**value, *OpenItems(replica, loaded, (*value)->type))
                : std::string(kDigestOfNothing);
}

void DebugDigestValue(CommandContext& context, cluster::Replica& replica, const Member& member) {
  context.reply.Array(context.args.size() - 2);
  for (const std::string_view key : context.args.subspan(2)) {
    const std::string name = member.tagging().StoredNameOf({context.session.database, key});
    const auto digest = DigestOfKey(replica, {context.session.database, name}, context.now);
    digest ? context.reply.SimpleString(*digest) : context.reply.Error(digest.error());
  }
}

// The keys are listed first, since the end of a sweep would end the walk.
void DebugDigest(CommandContext& context, cluster::Replica& replica) {
  std::string all(kDigestOfNothing);
  for (cluster::Database database = 0; database < cluster::kMaxDatabases; ++database) {
    std::vector<std::string> keys;
    {
      cluster::DatabaseWalk walk(replica.engine(), database, cluster::DatabaseWalk::kUnbounded);
      for (walk.Seek(0); walk.AtKey(); walk.Next()) keys.emplace_back(walk.key());
    }
    for (const std::string& key : keys) {
      const auto digest = DigestOfKey(replica, {database, key}, context.now);
      if (!digest) return context.reply.Error(digest.error());
      if (*digest != kDigestOfNothing && !cluster::IsBlockRecord(key))
        all = Sha1Hex(fmt::format("{}{}{} {}", all, *digest, database, key));
    }
  }
  context.reply.SimpleString(all);
}

// Records have the same bytes in memory and on disk, so there is nothing to load again.
void DebugReload(CommandContext& context, const Config& config, Saves& saves,
                 Transfers& transfers) {
  if (context.args.size() > 2)
    return EqualsIgnoreCase(context.args[2], "nosave") ? context.reply.Ok()
                                                       : ReplyTooManyArguments(context);
  if (!context.session.exec.is_running) return Save(context, config, saves, transfers);
  context.reply.Error("ERR Command not allowed inside a transaction");
}

void DebugSetActiveExpire(CommandContext& context, cluster::Replica& replica) {
  replica.reaper().SetActive(LeadingNumber(context.args[2]) != 0);
  context.reply.Ok();
}

void DebugDoNothing(CommandContext& context) {
  context.reply.Ok();
}

struct DebugTool {
  std::string_view name;
  size_t fewest;  // arguments
  size_t most;
  CommandHandler run;
  std::string_view help;
};
constexpr auto kDebugTools = std::to_array<DebugTool>({
    {"digest", 0, 0, With<DebugDigest>,
     "DIGEST: one digest of all keys and values of this node, which serves no client meanwhile."},
    {"digest-value", 0, SIZE_MAX, With<DebugDigestValue>,
     "DIGEST-VALUE <key> [<key> ...]: a digest of each value. It is not the digest of Redis."},
    {"object", 1, 1, With<DebugObject>, "OBJECT <key>: the encoding, and the bytes of the record."},
    {"quicklist-packed-threshold", 1, 1, With<DebugDoNothing>,
     "QUICKLIST-PACKED-THRESHOLD <size>: no effect, as lists are no quicklists here."},
    {"reload", 0, 1, With<DebugReload>,
     "RELOAD [NOSAVE]: the same as SAVE. NOSAVE does nothing, as the log has each write."},
    {"set-active-expire", 1, 1, With<DebugSetActiveExpire>,
     "SET-ACTIVE-EXPIRE <0|1>: whether expired keys are removed. They are hidden in any case."},
    {"sleep", 1, 1, With<DebugSleep>, "SLEEP <seconds>: serves no client for so long."},
});

}  // namespace

void Debug(CommandContext& context, const Parts& parts) {
  const std::string_view name = context.args[1];
  const size_t count = context.args.size() - 2;
  for (const DebugTool& tool : kDebugTools) {
    const bool fits = count >= tool.fewest && count <= tool.most;
    if (fits && EqualsIgnoreCase(name, tool.name)) return tool.run(context, parts);
  }
  if (count > 0 || !EqualsIgnoreCase(name, "help")) return ReplyTooManyArguments(context);
  context.reply.Array(kDebugTools.size());
  for (const DebugTool& tool : kDebugTools) context.reply.SimpleString(tool.help);
}

// Counts 100,000 elements. Each estimate must lie within 5 %, which is six standard errors.
void PfSelfTest(CommandContext& context) {
  namespace hll = cluster::hyperloglog;
  std::string bytes = hll::Empty();
  for (uint64_t count = 1, checked = 10; count <= 100'000; ++count) {
    const hll::Mark mark = hll::MarkOf(std::to_string(count));
    const hll::Register before = hll::FindRegister(bytes, mark.index);
    if (before.rank < mark.rank) hll::Raise(bytes, before, mark, hll::kDefaultMostSparseBytes);
    if (count != checked) continue;
    checked *= 10;
    hll::Ranks ranks{};
    const uint64_t estimate = hll::JoinInto(bytes, ranks) ? hll::Estimate(ranks) : 0;
    if (std::max(estimate, count) - std::min(estimate, count) > count / 20)
      return context.reply.Error(
          fmt::format("TESTFAILED {} elements count as {}", count, estimate));
  }
  context.reply.Ok();
}

}  // namespace cartwheel::server
