#include "server/commands/command_reply.h"

#include <algorithm>
#include <vector>

#include "server/table/command_names.h"
#include "server/table/reply_fields.h"
#include "server/table/syntax_docs.h"

namespace cartwheel::server {
namespace {

std::vector<std::string_view> SplitAtSpaces(std::string_view text) {
  std::vector<std::string_view> words;
  while (!text.empty()) {
    size_t length = std::min(text.find(' '), text.size());
    words.push_back(text.substr(0, length));
    text.remove_prefix(std::min(length + 1, text.size()));
  }
  return words;
}

void WriteKeySpecFlags(resp::ReplyWriter& reply, uint32_t flags) {
  reply.Map(3);
  reply.Bulk("flags");
  WriteNames(reply, KeyFlagNames(), flags);
  reply.Bulk("begin_search");
}

// What `type` says follows in a map of `fields`.
void WriteSearch(resp::ReplyWriter& reply, std::string_view type, size_t fields) {
  reply.Map(2);
  reply.Bulk("type");
  reply.Bulk(type);
  reply.Bulk("spec");
  reply.Map(fields);
}

void WriteKeySpecHead(resp::ReplyWriter& reply, uint32_t flags, int first,
                      std::string_view find_keys) {
  WriteKeySpecFlags(reply, flags);
  WriteSearch(reply, "index", 1);
  reply.Bulk("index");
  reply.Integer(first);
  reply.Bulk("find_keys");
  WriteSearch(reply, find_keys, 3);
}

// With a `limit`, the keys are that fraction of the remaining arguments.
void WriteRange(resp::ReplyWriter& reply, int last, int step, int limit = 0) {
  reply.Bulk("lastkey");
  reply.Integer(last);
  reply.Bulk("keystep");
  reply.Integer(step);
  reply.Bulk("limit");
  reply.Integer(limit);
}

// Keys from argument `first` on; `last` counts from `first` unless it is negative.
void WriteKeySpec(resp::ReplyWriter& reply, uint32_t flags, int first, int last, int step) {
  WriteKeySpecHead(reply, flags, first, "range");
  WriteRange(reply, last, step);
}

// As many keys as argument `count_at` says, behind it.
void WriteCountedKeySpec(resp::ReplyWriter& reply, uint32_t flags, const KeyPositions& keys) {
  WriteKeySpecHead(reply, flags, keys.count_at, "keynum");
  reply.Bulk("keynumidx");
  reply.Integer(0);
  reply.Bulk("firstkey");
  reply.Integer(1);
  reply.Bulk("keystep");
  reply.Integer(keys.counted_step);
}

// Keys behind an option. Their range has to follow.
void WriteOptionKeySpec(resp::ReplyWriter& reply, uint32_t flags, std::string_view option,
                        int options_at) {
  WriteKeySpecFlags(reply, flags);
  WriteSearch(reply, "keyword", 2);
  reply.Bulk("keyword");
  reply.Bulk(option);
  reply.Bulk("startfrom");
  reply.Integer(options_at);
  reply.Bulk("find_keys");
  WriteSearch(reply, "range", 3);
}

// Keys that the arguments alone do not tell.
void WriteUnknownKeySpec(resp::ReplyWriter& reply, uint32_t flags) {
  WriteKeySpecFlags(reply, flags);
  WriteSearch(reply, "unknown", 0);
  reply.Bulk("find_keys");
  WriteSearch(reply, "unknown", 0);
}

void WriteKeySpecs(resp::ReplyWriter& reply, const KeyPositions& keys) {
  auto relative = [&keys](int first) { return keys.last < 0 ? keys.last : keys.last - first; };
  if (keys.count_at != 0 && keys.first != 0) {
    reply.Set(2);
    WriteKeySpec(reply, keys.flags, keys.first, 0, 1);
    WriteCountedKeySpec(reply, keys.flags_of_rest, keys);
  } else if (keys.count_at != 0) {
    reply.Set(1);
    WriteCountedKeySpec(reply, keys.flags, keys);
  } else if (keys.streams_at != 0) {
    reply.Set(1);
    WriteOptionKeySpec(reply, keys.flags, "STREAMS", keys.streams_at);
    WriteRange(reply, -1, 1, 2);
  } else if (keys.first == 0) {
    reply.Set(0);
  } else if (keys.by_patterns) {
    const bool stores = keys.options_at != 0;
    reply.Set(stores ? 3 : 2);
    WriteKeySpec(reply, keys.flags, keys.first, 0, 1);
    WriteUnknownKeySpec(reply, kKeyRo | kKeyAccess);
    if (stores) WriteUnknownKeySpec(reply, kKeyOw | kKeyUpdate);
  } else if (keys.options_at != 0) {
    reply.Set(3);
    WriteKeySpec(reply, keys.flags, keys.first, 0, 1);
    for (const std::string_view option : {"STORE", "STOREDIST"}) {
      WriteOptionKeySpec(reply, kKeyOw | kKeyUpdate, option, keys.options_at);
      WriteRange(reply, 0, 1);
    }
  } else if (keys.flags_of_rest == 0) {
    reply.Set(1);
    WriteKeySpec(reply, keys.flags, keys.first, relative(keys.first), keys.step);
  } else {
    int second = keys.first + keys.step;
    reply.Set(2);
    WriteKeySpec(reply, keys.flags, keys.first, 0, keys.step);
    WriteKeySpec(reply, keys.flags_of_rest, second, relative(second), keys.step);
  }
}

void WriteArguments(resp::ReplyWriter& reply, const std::vector<ArgumentDoc>& arguments);

void WriteArgument(resp::ReplyWriter& reply, const ArgumentDoc& argument) {
  size_t flags = size_t{argument.optional} + argument.multiple + argument.multiple_token;
  bool is_key = argument.key_spec_index >= 0;
  reply.Map(size_t{2} + is_key + !argument.token.empty() + (flags != 0) +
            !argument.arguments.empty());
  reply.Bulk("name");
  reply.Bulk(argument.name);
  reply.Bulk("type");
  reply.Bulk(argument.type);
  if (is_key) {
    reply.Bulk("key_spec_index");
    reply.Integer(argument.key_spec_index);
  }
  if (!argument.token.empty()) {
    reply.Bulk("token");
    reply.Bulk(argument.token);
  }
  if (flags != 0) {
    reply.Bulk("flags");
    reply.Set(flags);
    if (argument.optional) reply.SimpleString("optional");
    if (argument.multiple) reply.SimpleString("multiple");
    if (argument.multiple_token) reply.SimpleString("multiple_token");
  }
  if (!argument.arguments.empty()) {
    reply.Bulk("arguments");
    WriteArguments(reply, argument.arguments);
  }
}

void WriteArguments(resp::ReplyWriter& reply, const std::vector<ArgumentDoc>& arguments) {
  reply.Array(arguments.size());
  for (const ArgumentDoc& argument : arguments) WriteArgument(reply, argument);
}

}  // namespace

bool IsSubcommand(const Command& command) {
  return command.name.contains('|');
}

size_t CountTopLevelCommands() {
  return CommandTable().size() -
         static_cast<size_t>(std::ranges::count_if(CommandTable(), IsSubcommand));
}

void WriteCommandInfo(resp::ReplyWriter& reply, const Command& command, bool for_all) {
  reply.Array(10);
  reply.Bulk(command.name);
  reply.Integer(command.arity);
  WriteNames(reply, CommandFlagNames(), command.flags);
  reply.Integer(command.keys.first);
  reply.Integer(command.keys.last);
  reply.Integer(command.keys.step);
  WriteNames(reply, AclCategoryNames(), AclCategoriesOf(command));
  std::vector<std::string_view> tips = SplitAtSpaces(command.tips);
  // A client that asked all nodes and added up would count thrice.
  if (for_all && command.walk != WalkKind::kNone) {
    std::erase_if(tips, [](std::string_view tip) { return tip.contains("_policy:"); });
  }
  reply.Set(tips.size());
  for (std::string_view tip : tips) reply.Bulk(tip);
  WriteKeySpecs(reply, command.keys);
  std::span<const Command> subcommands = SubcommandsOf(command);
  // Redis's own inconsistency in RESP3: no subcommands are an empty set, any are an array.
  subcommands.empty() ? reply.Set(0) : reply.Array(subcommands.size());
  for (const Command& subcommand : subcommands) WriteCommandInfo(reply, subcommand, for_all);
}

void WriteCommandDocs(resp::ReplyWriter& reply, const Command& command) {
  size_t deprecation_fields = command.deprecated_since.empty() ? 0 : 3;
  std::vector<ArgumentDoc> arguments = ArgumentsOf(command);
  std::span<const Command> subcommands = SubcommandsOf(command);
  reply.Map(4 + deprecation_fields + !arguments.empty() + !subcommands.empty());
  AddText(reply, "summary", command.summary);
  AddText(reply, "since", command.since);
  AddText(reply, "group", command.group);
  AddText(reply, "complexity", command.complexity);
  if (deprecation_fields != 0) {
    reply.Bulk("doc_flags");
    reply.Set(1);
    reply.SimpleString("deprecated");
    AddText(reply, "deprecated_since", command.deprecated_since);
    AddText(reply, "replaced_by", command.replaced_by);
  }
  if (!arguments.empty()) {
    reply.Bulk("arguments");
    WriteArguments(reply, arguments);
  }
  if (!subcommands.empty()) {
    reply.Bulk("subcommands");
    reply.Map(subcommands.size());
    for (const Command& subcommand : subcommands) {
      reply.Bulk(subcommand.name);
      WriteCommandDocs(reply, subcommand);
    }
  }
}

}  // namespace cartwheel::server
