// DYN.CONFIG, DYN.HOTKEYS and DYN.SLOWLOG: commands that ask all nodes, and give one reply.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "server/config/config_table.h"
#include "server/features/oversight/oversight.h"
#include "server/invoke/access_control.h"
#include "server/table/handlers.h"
#include "server/table/reply_fields.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// A rule such as "+@all -config" must not be undone by a command that its author did not know.
bool MayRunHere(CommandContext& context, const Parts& parts, std::string_view container,
                std::string_view subcommand) {
  const std::string_view words[] = {container, subcommand};
  const std::string denial = parts.access.WhyDenied(context.session, *FindByArgs(words), words,
                                                    AccessControl::Place::kRequest, context.now);
  if (!denial.empty()) context.reply.Error(denial);
  return denial.empty();
}

void AskAllNodes(CommandContext& context, const Parts& parts, ReportRequest::Kind kind,
                 Reports::Replier replier) {
  constexpr size_t kMostWords = 1000;
  if (context.args.size() > kMostWords) return context.reply.Error("ERR too many arguments");
  parts.oversight.reports.Ask(
      context.session, {.kind = kind, .words = {context.args.begin() + 2, context.args.end()}},
      std::move(replier), context.now);
}

// Replies OK, or names each node at which the request has failed.
Reports::Replier OkOfAll(const Member& member) {
  return [&member](const Reports::ByNode& reports, resp::ReplyWriter& reply) {
    std::string failures;
    size_t done = 0;
    for (const auto& [node, report] : reports) {
      if (report.error.empty()) ++done;
      if (!report.error.empty()) failures += "; " + member.AddressOf(node) + ": " + report.error;
    }
    if (failures.empty()) return reply.Ok();
    reply.Error(fmt::format("ERR done at {} of {} nodes{}", done, reports.size(), failures));
  };
}

// Returns the argument of DYN.HOTKEYS or DYN.SLOWLOG; nullopt after the error reply.
std::optional<uint64_t> TakeEntryCount(CommandContext& context) {
  const auto count = context.args.size() == 1 ? 10 : ParseInteger(context.args[1]);
  if (context.args.size() <= 2 && count && *count >= 1 &&
      std::cmp_less_equal(*count, Reports::kMostEntries))
    return static_cast<uint64_t>(*count);
  context.reply.Error(fmt::format("ERR the count is a number from 1 to {}", Reports::kMostEntries));
  return std::nullopt;
}

}  // namespace

void DynConfigGet(CommandContext& context, const Parts& parts) {
  if (!MayRunHere(context, parts, "config", "get")) return;
  AskAllNodes(context, parts, ReportRequest::kGetOptions,
              [&member = parts.member](const Reports::ByNode& reports, resp::ReplyWriter& reply) {
                reply.Map(reports.size());
                for (const auto& [node, report] : reports) {
                  reply.Bulk(member.AddressOf(node));
                  report.error.empty() ? reply.Map(report.options.size()) : reply.Null();
                  if (!report.error.empty()) continue;
                  for (const auto& [name, value] : report.options) AddText(reply, name, value);
                }
              });
}

void DynConfigSet(CommandContext& context, const Parts& parts) {
  if (!MayRunHere(context, parts, "config", "set")) return;
  if (context.args.size() % 2 == 1)
    return context.reply.Error("ERR wrong number of arguments for 'dyn.config|set' command");
  for (size_t i = 2; i < context.args.size(); i += 2) {
    if (!IsSecretOption(context.args[i]) || !parts.member.has_peers() ||
        parts.config.tls_cluster != Demand::kNo)
      continue;
    return context.reply.Error(
        fmt::format("ERR {} would cross the network as plain text. Set tls-cluster, or run CONFIG "
                    "SET at each node",
                    ShownInError(context.args[i])));
  }
  AskAllNodes(context, parts, ReportRequest::kSetOptions, OkOfAll(parts.member));
}

void DynConfigRewrite(CommandContext& context, const Parts& parts) {
  if (MayRunHere(context, parts, "config", "rewrite"))
    AskAllNodes(context, parts, ReportRequest::kRewriteOptions, OkOfAll(parts.member));
}

void DynConfigDiff(CommandContext& context, const Parts& parts) {
  if (!MayRunHere(context, parts, "config", "get")) return;
  const auto differences = parts.oversight.agreement.Differences();
  context.reply.Map(differences.size());
  for (const auto& [option, values] : differences) {
    context.reply.Bulk(option);
    context.reply.Map(values.size());
    for (const auto& [node, value] : values)
      AddText(context.reply, parts.member.AddressOf(node), value);
  }
}

void DynHotKeys(CommandContext& context, const Parts& parts) {
  const auto count = TakeEntryCount(context);
  if (!count) return;
  const auto replier = [count](const Reports::ByNode& reports, resp::ReplyWriter& reply) {
    const std::vector<HotKey> keys = HottestOf(reports, *count);
    reply.Array(keys.size());
    for (const HotKey& key : keys) {
      reply.Map(3);
      AddText(reply, "key", key.key);
      AddInteger(reply, "db", key.database);
      AddInteger(reply, "uses", key.uses);
    }
  };
  parts.oversight.reports.Ask(context.session, {.count = *count}, replier, context.now);
}

void DynSlowLog(CommandContext& context, const Parts& parts) {
  if (!MayRunHere(context, parts, "slowlog", "get")) return;
  const auto count = TakeEntryCount(context);
  if (!count) return;
  const auto replier = [count, &member = parts.member](const Reports::ByNode& reports,
                                                       resp::ReplyWriter& reply) {
    const auto slowest = SlowestOf(reports, *count);
    reply.Array(slowest.size());
    for (const auto& [node, entry] : slowest) {
      reply.Map(6);
      AddInteger(reply, "microseconds", static_cast<uint64_t>(entry->microseconds));
      reply.Bulk("command");
      reply.Array(entry->args.size());
      for (const std::string& arg : entry->args) reply.Bulk(arg);
      AddInteger(reply, "time", static_cast<uint64_t>(entry->unix_s));
      AddText(reply, "node", member.AddressOf(node));
      AddText(reply, "client", entry->client_address);
      AddText(reply, "client_name", entry->client_name);
    }
  };
  parts.oversight.reports.Ask(context.session, {.count = *count}, replier, context.now);
}

}  // namespace cartwheel::server
