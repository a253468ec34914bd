// DYN.BACKUP.
#include <string>
#include <utility>
#include <vector>

#include "server/features/backup/backups.h"
#include "server/features/backup/restore_task.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

// Returns false after the error reply. Another location gets requests with this node's credentials.
bool MayBeginTask(CommandContext& context, Backups& backups, const RestoreRequest& request = {}) {
  backups.Wake();
  std::string why = backups.tasks.WhyNone();
  if (request.location.empty() && backups.parts.config.backup.empty())
    why = "this node has no backups; the option 'backup' names a directory or a bucket";
  if (!why.empty()) why.insert(0, "ERR ");
  if ((!request.named.empty() || !request.location.empty()) && !context.session.user->MayDoAll())
    why =
        "NOPERM only a user with all rights can restore users or options, or read another location";
  if (!why.empty()) context.reply.Error(why);
  return why.empty();
}

void BeginRestore(CommandContext& context, Backups& backups, RestoreRequest request) {
  const BackupParts& parts = backups.parts;
  if (!MayBeginTask(context, backups, request)) return;
  if (backups.tasks.restore_progress() != nullptr)
    return context.reply.Error(
        "ERR a restore runs on this node; INFO backup shows how far it is, and DYN.BACKUP CANCEL "
        "ends it");
  if (request.commits && !parts.replica.are_members_exact())
    return context.reply.Error("TRYAGAIN a restore can run when all members have release 0.5");
  if (request.commits && !parts.member.WhyNoWrites().empty())
    return context.reply.Error(parts.member.WhyNoWrites());
  backups.tasks.Begin(NewRestoreTask(parts, backups.office, std::move(request)), context.session);
}

}  // namespace

void DynBackupCancel(CommandContext& context, Backups& backups) {
  backups.Wake();
  if (const std::string why = backups.tasks.WhyNone(); !why.empty())
    return context.reply.Error("ERR " + why);
  backups.tasks.Begin(NewCancelTask(backups.parts), context.session);
}

void DynBackupCommit(CommandContext& context, Backups& backups) {
  const Args options = context.args.subspan(3);
  if (options.size() > 1 || (options.size() == 1 && !EqualsIgnoreCase(options[0], "force")))
    return context.reply.Error(kSyntaxError);
  auto request = RestoreRequest::OfId(context.args[2]);
  if (!request)
    return context.reply.Error(
        "ERR this is not the id of a plan; copy the last line of DYN.BACKUP RESTORE whole");
  request->is_forced |= !options.empty();
  BeginRestore(context, backups, *std::move(request));
}

void DynBackupList(CommandContext& context, Backups& backups) {
  std::vector<std::string_view> words = {"LATEST"};
  for (size_t i = 2; i < context.args.size(); ++i) {
    const std::string_view word = words.emplace_back(context.args[i]);
    if (i % 2 == 0 && !EqualsIgnoreCase(word, "from") && !EqualsIgnoreCase(word, "history"))
      return context.reply.Error(kSyntaxError);
  }
  const auto request = ParseRestoreRequest(words, 0);
  if (!request) return context.reply.Error("ERR " + request.error());
  if (MayBeginTask(context, backups, *request))
    backups.tasks.Begin(NewListTask(backups.parts, backups.office, *request, context.now),
                        context.session);
}

void DynBackupNow(CommandContext& context, Backups& backups) {
  const Args options = context.args.subspan(2);
  if (options.size() > 1 || (options.size() == 1 && !EqualsIgnoreCase(options[0], "takeover")))
    return context.reply.Error(kSyntaxError);
  if (MayBeginTask(context, backups))
    backups.tasks.Begin(NewFullBackupTask(backups.parts, !options.empty()), context.session);
}

void DynBackupRestore(CommandContext& context, Backups& backups) {
  auto request = ParseRestoreRequest(context.args.subspan(2), context.now.unix_ms());
  if (!request) return context.reply.Error("ERR " + request.error());
  if (request->when.kind == RestoreTime::Kind::kBeforeFlush && request->location.empty() &&
      request->history == 0)
    request->when.value = backups.office.before_flush();
  BeginRestore(context, backups, *std::move(request));
}

}  // namespace cartwheel::server
