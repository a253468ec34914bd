// EVAL, EVALSHA, FCALL and SCRIPT.
#include <string>

#include "server/blocks/block_runner.h"
#include "server/blocks/scripts.h"
#include "server/table/handlers.h"
#include "server/text/text.h"

namespace cartwheel::server {

void RunScript(CommandContext& context, Scripts& scripts) {
  scripts.Run(context);
}

void ScriptExists(CommandContext& context, BlockRunner& blocks) {
  const Args names = context.args.subspan(2);
  const ScriptEngine* const engine = blocks.engine();
  context.reply.Array(names.size());
  for (const std::string_view name : names) {
    context.reply.Integer(engine != nullptr && engine->Find(name) != nullptr ? 1 : 0);
  }
}

void ScriptFlush(CommandContext& context, Scripts& scripts) {
  const Args how = context.args.subspan(2);
  const bool valid =
      how.empty() ||
      (how.size() == 1 && (EqualsIgnoreCase(how[0], "sync") || EqualsIgnoreCase(how[0], "async")));
  if (!valid) return context.reply.Error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  scripts.ForgetEverywhere();
  context.reply.Ok();
}

void ScriptKill(CommandContext& context, Scripts& scripts) {
  const auto error = scripts.Kill(false);
  error ? context.reply.Error(*error) : context.reply.Ok();
}

void ScriptLoad(CommandContext& context, Scripts& scripts) {
  const auto sha = scripts.Load(context.args[2]);
  sha ? context.reply.Bulk(*sha) : context.reply.Error("ERR " + sha.error());
}

}  // namespace cartwheel::server
