#include <algorithm>
#include <vector>

#include "server/client/session.h"
#include "server/commands/command_reply.h"
#include "server/commands/modules.h"
#include "server/commands/named_again.h"
#include "server/peers/member.h"
#include "server/table/command_names.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Each node for the whole cluster.
bool AnswersForAll(const CommandContext& context, const Member& member) {
  return member.has_peers() && !member.AddsUp(context.session);
}

void WriteAll(CommandContext& context, const Member& member) {
  const bool for_all = AnswersForAll(context, member);
  context.reply.Array(CountTopLevelCommands());
  for (const Command& command : CommandTable()) {
    if (!IsSubcommand(command)) WriteCommandInfo(context.reply, command, for_all);
  }
}

// The names of the commands, subcommands too, for which `matches(command)`.
template <typename Predicate>
void WriteNamesWhere(resp::ReplyWriter& reply, Predicate matches) {
  reply.Array(static_cast<size_t>(std::ranges::count_if(CommandTable(), matches)));
  for (const Command& command : CommandTable()) {
    if (matches(command)) reply.Bulk(command.name);
  }
}

void WriteKeys(CommandContext& context, bool with_flags) {
  resp::ReplyWriter& reply = context.reply;
  Args args = context.args.subspan(2);
  const Command* command = FindByArgs(args);
  if (command == nullptr) return reply.Error("ERR Invalid command specified");
  const bool has_keys =
      command->keys.first != 0 || command->keys.count_at != 0 || command->keys.streams_at != 0;
  if (!has_keys || (command->keys.flags & kKeyNotKey)) {
    return reply.Error("ERR The command has no key arguments");
  }
  if (!ArityMatches(*command, args.size())) {
    return reply.Error("ERR Invalid number of arguments specified for command");
  }
  std::vector<size_t> indexes;
  KeyIndexesOf(*command, args, indexes);
  // A script may have no keys. A destination alone means that the number of the others is wrong.
  const bool lacks_keys = indexes.empty() && command->program == Program::kNone &&
                          (command->keys.count_at != 0 || command->keys.streams_at != 0);
  if (lacks_keys ||
      (indexes.size() == 1 && command->keys.count_at != 0 && command->keys.first != 0)) {
    return reply.Error("ERR Invalid arguments specified for command");
  }
  reply.Array(indexes.size());
  for (size_t n = 0; n < indexes.size(); ++n) {
    if (with_flags) reply.Array(2);
    reply.Bulk(args[indexes[n]]);
    if (with_flags) WriteNames(reply, KeyFlagNames(), KeyFlagsAt(*command, args, n));
  }
}

}  // namespace

void CommandAll(CommandContext& context, const Member& member) {
  WriteAll(context, member);
}

void CommandCount(CommandContext& context) {
  context.reply.Integer(static_cast<int64_t>(CountTopLevelCommands()));
}

void CommandInfo(CommandContext& context, const Member& member) {
  Args names = context.args.subspan(2);
  if (names.empty()) return WriteAll(context, member);
  const size_t begin = context.reply.size();
  context.reply.Array(names.size());
  for (std::string_view name : names) {
    if (!CheckDescriptions(context.reply, begin)) return;
    const Command* command = FindByFullName(name);
    if (command == nullptr) {
      context.reply.Null();
    } else {
      WriteCommandInfo(context.reply, *command, AnswersForAll(context, member));
    }
  }
}

void CommandDocs(CommandContext& context) {
  Args names = context.args.subspan(2);
  std::vector<const Command*> commands;
  for (std::string_view name : names) {
    if (const Command* command = FindByFullName(name)) commands.push_back(command);
  }
  if (names.empty()) {
    for (const Command& command : CommandTable()) {
      if (!IsSubcommand(command)) commands.push_back(&command);
    }
  }
  const size_t begin = context.reply.size();
  context.reply.Map(commands.size());
  for (const Command* command : commands) {
    if (!CheckDescriptions(context.reply, begin)) return;
    context.reply.Bulk(command->name);
    WriteCommandDocs(context.reply, *command);
  }
}

void CommandList(CommandContext& context) {
  resp::ReplyWriter& reply = context.reply;
  Args args = context.args.subspan(2);
  if (args.empty()) return WriteNamesWhere(reply, [](const Command&) { return true; });
  if (args.size() != 3 || !EqualsIgnoreCase(args[0], "filterby")) return reply.Error(kSyntaxError);

  if (EqualsIgnoreCase(args[1], "module")) {
    const auto* const named = std::ranges::find(kBuiltInModules, args[2], &BuiltInModule::name);
    WriteNamesWhere(reply, [named](const Command& command) {
      return named != std::end(kBuiltInModules) && (command.acl & named->commands) != 0;
    });
  } else if (EqualsIgnoreCase(args[1], "aclcat")) {
    uint32_t category = AclCategoryByName(args[2]);
    WriteNamesWhere(reply, [category](const Command& command) {
      return (AclCategoriesOf(command) & category) != 0;
    });
  } else if (EqualsIgnoreCase(args[1], "pattern")) {
    std::string pattern = ToLower(args[2]);
    WriteNamesWhere(
        reply, [&pattern](const Command& command) { return GlobMatch(pattern, command.name); });
  } else {
    reply.Error(kSyntaxError);
  }
}

void CommandGetKeys(CommandContext& context) {
  WriteKeys(context, false);
}

void CommandGetKeysAndFlags(CommandContext& context) {
  WriteKeys(context, true);
}

}  // namespace cartwheel::server
