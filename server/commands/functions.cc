// FUNCTION: libraries of functions, which FCALL runs.
#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "server/blocks/block_runner.h"
#include "server/blocks/scripts.h"
#include "server/blocks/shared_functions.h"
#include "server/config/config.h"
#include "server/ops/redis_dump.h"
#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kMicrosPerMilli = 1000;

void WriteFunction(const ScriptFunction& function, resp::ReplyWriter& reply) {
  reply.Map(3);
  reply.Bulk("name");
  reply.Bulk(function.name);
  reply.Bulk("description");
  function.description ? reply.Bulk(*function.description) : reply.Null();
  reply.Bulk("flags");
  const auto flags = function.flags.names();
  reply.Set(flags.size());
  for (const std::string_view flag : flags) reply.SimpleString(flag);
}

void WriteLibrary(const FunctionLibrary& library, bool with_code, resp::ReplyWriter& reply) {
  reply.Map(with_code ? 4 : 3);
  reply.Bulk("library_name");
  reply.Bulk(library.name);
  reply.Bulk("engine");
  reply.Bulk(FunctionLibrary::kEngine);
  reply.Bulk("functions");
  reply.Array(library.functions.size());
  for (const ScriptFunction& function : library.functions) WriteFunction(function, reply);
  if (!with_code) return;
  reply.Bulk("library_code");
  reply.Bulk(library.code);
}

struct ListOptions {
  std::optional<std::string_view> pattern;
  bool with_code = false;
};

std::expected<ListOptions, std::string> ParseListOptions(Args args) {
  ListOptions options;
  for (size_t i = 0; i < args.size(); ++i) {
    if (!options.with_code && EqualsIgnoreCase(args[i], "withcode")) {
      options.with_code = true;
    } else if (options.pattern || !EqualsIgnoreCase(args[i], "libraryname")) {
      return std::unexpected("ERR Unknown argument " + std::string(ShownInError(args[i])));
    } else if (i + 1 == args.size()) {
      return std::unexpected("ERR library name argument was not given");
    } else {
      options.pattern = args[++i];
    }
  }
  return options;
}

// What is loaded, if anything is.
const FunctionLibraries* Loaded(BlockRunner& blocks) {
  const ScriptEngine* const engine = blocks.engine();
  return engine == nullptr ? nullptr : &engine->functions();
}

}  // namespace

void FunctionLoad(CommandContext& context, SharedFunctions& functions) {
  const Args options = context.args.subspan(2, context.args.size() - 3);
  for (const std::string_view option : options) {
    if (EqualsIgnoreCase(option, "replace")) continue;
    return context.reply.Error("ERR Unknown option given: " + std::string(ShownInError(option)));
  }
  const auto name = functions.Load(context.args.back(), !options.empty(), context.now);
  name ? context.reply.Bulk(*name) : context.reply.Error("ERR " + name.error());
}

void FunctionDelete(CommandContext& context, SharedFunctions& functions) {
  if (functions.Delete(context.args[2], context.now)) return context.reply.Ok();
  context.reply.Error("ERR Library not found");
}

void FunctionFlush(CommandContext& context, SharedFunctions& functions) {
  const Args how = context.args.subspan(2);
  if (how.size() > 1) return ReplyTooManyArguments(context);
  if (!how.empty() && !EqualsIgnoreCase(how[0], "sync") && !EqualsIgnoreCase(how[0], "async")) {
    return context.reply.Error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  }
  functions.DeleteAll(context.now);
  context.reply.Ok();
}

void FunctionKill(CommandContext& context, Scripts& scripts) {
  const auto error = scripts.Kill(true);
  error ? context.reply.Error(*error) : context.reply.Ok();
}

void FunctionList(CommandContext& context, BlockRunner& blocks) {
  const auto options = ParseListOptions(context.args.subspan(2));
  if (!options) return context.reply.Error(options.error());
  std::vector<const FunctionLibrary*> listed;
  if (const FunctionLibraries* const loaded = Loaded(blocks)) {
    for (const auto& [name, library] : loaded->all()) {
      if (!options->pattern || GlobMatch(ToLower(*options->pattern), ToLower(name))) {
        listed.push_back(&library);
      }
    }
  }
  context.reply.Array(listed.size());
  for (const FunctionLibrary* library : listed) {
    WriteLibrary(*library, options->with_code, context.reply);
  }
}

void FunctionDump(CommandContext& context, BlockRunner& blocks) {
  context.reply.Bulk(DumpOfFunctions(blocks));
}

void FunctionRestore(CommandContext& context, const Config& config, SharedFunctions& functions) {
  if (context.args.size() > 4) return ReplyTooManyArguments(context);
  using Policy = SharedFunctions::Policy;
  auto policy = Policy::kAppend;
  if (context.args.size() == 4) {
    const std::string_view given = context.args[3];
    if (EqualsIgnoreCase(given, "replace")) {
      policy = Policy::kReplace;
    } else if (EqualsIgnoreCase(given, "flush")) {
      policy = Policy::kFlush;
    } else if (!EqualsIgnoreCase(given, "append")) {
      return context.reply.Error(
          "ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
    }
  }
  const auto codes = DecodeFunctionsDump(context.args[2], config.proto_max_bulk_len);
  if (!codes) return context.reply.Error(codes.error());
  const auto restored = functions.Restore(*codes, policy, context.now);
  restored ? context.reply.Ok() : context.reply.Error("ERR " + restored.error());
}

void FunctionStats(CommandContext& context, BlockRunner& blocks, Scripts& scripts) {
  resp::ReplyWriter& reply = context.reply;
  const BlockRunner::Paused* const busy_with = scripts.long_scripts().busy_with();
  if (busy_with != nullptr && !busy_with->is_function) return reply.Error(BusyError(false));
  reply.Map(2);
  reply.Bulk("running_script");
  if (busy_with != nullptr) {
    const BlockRunner::Paused& running = *busy_with;
    reply.Map(3);
    reply.Bulk("name");
    reply.Bulk(running.name);
    reply.Bulk("command");
    reply.Array(running.command.size());
    for (const std::string& arg : running.command) reply.Bulk(arg);
    reply.Bulk("duration_ms");
    reply.Integer((context.now.monotonic_us - running.began_us) / kMicrosPerMilli);
  } else {
    reply.Null();
  }
  const FunctionLibraries* const loaded = Loaded(blocks);
  reply.Bulk("engines");
  reply.Map(1);
  reply.Bulk(FunctionLibrary::kEngine);
  reply.Map(2);
  reply.Bulk("libraries_count");
  reply.Integer(loaded == nullptr ? 0 : static_cast<int64_t>(loaded->all().size()));
  reply.Bulk("functions_count");
  reply.Integer(loaded == nullptr ? 0 : static_cast<int64_t>(loaded->function_count()));
}

}  // namespace cartwheel::server
