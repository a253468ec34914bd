// DYN.BACKUP.
#include <string>
#include <utility>

#include "server/features/backup/backups.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Returns false after the error reply.
bool MayBeginTask(CommandContext& context, Backups& backups) {
  backups.Wake();
  const std::string why = backups.tasks.WhyNone();
  if (!why.empty()) context.reply.Error("ERR " + why);
  return why.empty();
}

}  // namespace

void DynBackupList(CommandContext& context, Backups& backups) {
  if (MayBeginTask(context, backups))
    backups.tasks.Begin(NewListTask(backups.parts, context.now), context.session);
}

void DynBackupNow(CommandContext& context, Backups& backups) {
  const Args options = context.args.subspan(2);
  if (options.size() > 1 || (options.size() == 1 && !EqualsIgnoreCase(options[0], "takeover")))
    return context.reply.Error(kSyntaxError);
  if (MayBeginTask(context, backups))
    backups.tasks.Begin(NewFullBackupTask(backups.parts, !options.empty()), context.session);
}

void DynBackupRestore(CommandContext& context, Backups& backups) {
  const Member& member = backups.parts.member;
  auto request =
      ParseRestoreRequest(context.args.subspan(2), member.ClusterTime(context.now).unix_ms());
  if (!request) return context.reply.Error("ERR " + request.error());
  if (request->when.kind == RestoreTime::Kind::kBeforeFlush)
    request->when.unix_ms = backups.office.before_flush_ms();
  if (request->with_users && !context.session.user->MayDoAll())
    return context.reply.Error("NOPERM only a user with all rights can restore users");
  if (backups.tasks.restore_progress() != nullptr)
    return context.reply.Error("ERR a restore runs on this node; INFO backup shows how far it is");
  if (MayBeginTask(context, backups))
    backups.tasks.Begin(NewRestoreTask(backups.parts, *std::move(request), context.now),
                        context.session);
}

}  // namespace cartwheel::server
