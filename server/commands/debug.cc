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

#include "server/core/server.h"
#include "server/data/stored_items.h"
#include "server/ops/encodings.h"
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

void DebugSleep(CommandContext& context) {
  constexpr double kLongestSeconds = 1e9;
  const double seconds = std::clamp(LeadingNumber(context.args[2]), 0.0, kLongestSeconds);
  const int64_t until_us = context.now.monotonic_us + static_cast<int64_t>(seconds * 1e6);
  if (until_us > context.now.monotonic_us) context.server.Stall(until_us);
  if (context.session.in_exec || until_us == context.now.monotonic_us) {
    context.reply.Ok();
  } else {
    context.server.ReplyLater(context.session, until_us, "+OK\r\n");
  }
}

void DebugObject(CommandContext& context) {
  cluster::LocalStore& store = context.server.store();
  const cluster::KeyRef ref{context.session.database, context.args[2]};
  store.page_work().FinishSweep(ref);
  const size_t bytes = store.RecordBytes(ref);
  const auto value = store.Read(ref, context.now.unix_ms());
  if (!value) return context.reply.Error(DamagedRecord(ref, value.error()));
  if (!*value) return context.reply.Error("ERR no such key");
  const auto items = OpenItems(store, (*value)->type);
  context.reply.SimpleString(
      fmt::format("Value at:0x0 refcount:1 encoding:{} serializedlength:{}",
                  NameOfEncoding(**value, items.get(), EncodingsOf(context.server.config())),
                  bytes + items->stored_bytes().value_or(0)));
}

// Equal for values that clients cannot tell apart, however they were written.
std::string DigestOfValue(const cluster::Value& value, cluster::Collection& items) {
  std::vector<std::string> parts;
  items.ForEach([&parts](const cluster::Item& item) {
    parts.push_back(fmt::format("{} {} {} {}{}", item.score, item.name.size(), item.value.size(),
                                item.name, item.value));
  });
  if (value.type != cluster::Type::kList) std::ranges::sort(parts);
  std::string all = fmt::format("{} {}", NameOf(value.type), value.bytes);
  for (const std::string& part : parts) all += part;
  return Sha1Hex(all);
}

void DebugDigestValue(CommandContext& context) {
  constexpr size_t kDigits = 40;
  cluster::LocalStore& store = context.server.store();
  context.reply.Array(context.args.size() - 2);
  for (const std::string_view key : context.args.subspan(2)) {
    const cluster::KeyRef ref{context.session.database, key};
    store.page_work().FinishSweep(ref);
    const auto value = store.Read(ref, context.now.unix_ms());
    if (!value) {
      context.reply.Error(DamagedRecord(ref, value.error()));
      continue;
    }
    context.reply.SimpleString(*value ? DigestOfValue(**value, *OpenItems(store, (*value)->type))
                                      : std::string(kDigits, '0'));
  }
}

// Records have the same bytes in memory and on disk, so there is nothing to load again.
void DebugReload(CommandContext& context) {
  if (!context.session.in_exec) return Save(context);
  context.reply.Error("ERR Command not allowed inside a transaction");
}

void DebugSetActiveExpire(CommandContext& context) {
  context.server.store().reaper().SetActive(LeadingNumber(context.args[2]) != 0);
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
    {"digest-value", 0, SIZE_MAX, DebugDigestValue,
     "DIGEST-VALUE <key> [<key> ...]: a digest of each value. It is not the digest of Redis."},
    {"object", 1, 1, DebugObject, "OBJECT <key>: the encoding, and the bytes of the record."},
    {"quicklist-packed-threshold", 1, 1, [](CommandContext& context) { context.reply.Ok(); },
     "QUICKLIST-PACKED-THRESHOLD <size>: no effect, as lists are no quicklists here."},
    {"reload", 0, 0, DebugReload, "RELOAD: the same as SAVE."},
    {"set-active-expire", 1, 1, DebugSetActiveExpire,
     "SET-ACTIVE-EXPIRE <0|1>: whether expired keys are removed. They are hidden in any case."},
    {"sleep", 1, 1, DebugSleep, "SLEEP <seconds>: serves no client for so long."},
});

}  // namespace

void Debug(CommandContext& context) {
  const std::string_view name = context.args[1];
  const size_t count = context.args.size() - 2;
  for (const DebugTool& tool : kDebugTools) {
    const bool fits = count >= tool.fewest && count <= tool.most;
    if (fits && EqualsIgnoreCase(name, tool.name)) return tool.run(context);
  }
  if (count > 0 || !EqualsIgnoreCase(name, "help")) return ReplyTooManyArguments(context);
  context.reply.Array(kDebugTools.size());
  for (const DebugTool& tool : kDebugTools) context.reply.SimpleString(tool.help);
}

}  // namespace cartwheel::server
