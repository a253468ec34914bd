// ACL: users, what they may do, and what they were refused.
#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "server/acl/user_files.h"
#include "server/client/session.h"
#include "server/config/config.h"
#include "server/invoke/access_control.h"
#include "server/invoke/remote_subscribers.h"
#include "server/table/command_names.h"
#include "server/table/handlers.h"
#include "server/table/reply_fields.h"
#include "server/text/errors.h"
#include "server/text/file.h"
#include "server/text/process.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kNoAclFile =
    "ERR This Redis instance is not configured to use an ACL file. You may want to specify users "
    "via the ACL SETUSER command and then issue a CONFIG REWRITE (assuming you have a Redis "
    "configuration file set) in order to store users in the Redis configuration.";

std::string_view NameOfReason(Denial::Reason reason) {
  return std::array{"database", "command", "key", "auth", "channel"}[static_cast<size_t>(reason)];
}

void WriteSelector(resp::ReplyWriter& reply, const Selector& selector, bool with_databases) {
  AddText(reply, "commands", selector.DescribeCommands());
  AddText(reply, "keys", selector.DescribeKeys());
  AddText(reply, "channels", selector.DescribeChannels());
  const DatabaseRights& databases = selector.databases();
  if (with_databases) AddText(reply, "databases", databases.has_none() ? "" : databases.Describe());
}

}  // namespace

void AclSetUser(CommandContext& context, const Config& config, AccessControl& access,
                RemoteSubscribers& subscribers) {
  const std::string_view name = context.args[2];
  if (!IsOneWord(name))
    return context.reply.Error("ERR Usernames can't contain spaces or null characters");
  const bool all_channels = config.acl_all_channels;
  User user = access.users().contains(name) ? access.UserNamed(name) : User(name, all_channels);
  const auto applied = user.Apply(context.args.subspan(3), all_channels);
  if (!applied) return context.reply.Error("ERR " + applied.error());
  subscribers.AwaitAllPeers(context.session, context.now);
  access.Set(user, context.now);
  context.reply.Ok();
}

// A name that is unknown here is deleted too: the other side of a cut may have such a user.
void AclDelUser(CommandContext& context, AccessControl& access, RemoteSubscribers& subscribers) {
  const Args names = context.args.subspan(2);
  if (std::ranges::count(names, kDefaultUser) > 0)
    return context.reply.Error("ERR The 'default' user cannot be removed");
  const size_t before = access.users().size();
  // The wait comes first, since the change may close this very connection.
  subscribers.AwaitAllPeers(context.session, context.now);
  for (const std::string_view name : names) access.Delete(std::string(name), context.now);
  context.reply.Integer(static_cast<int64_t>(before - access.users().size()));
}

void AclGetUser(CommandContext& context, AccessControl& access) {
  resp::ReplyWriter& reply = context.reply;
  if (!access.users().contains(context.args[2])) return reply.Null();
  const User& user = access.UserNamed(context.args[2]);
  const bool with_databases = user.LimitsDatabases();  // other users look as in Redis
  reply.Map(with_databases ? 7 : 6);
  reply.Bulk("flags");
  reply.Set(user.Flags().size());
  for (const std::string_view flag : user.Flags()) reply.Bulk(flag);
  reply.Bulk("passwords");
  reply.Array(user.hashes().size());
  for (const std::string& hash : user.hashes()) reply.Bulk(hash);
  WriteSelector(reply, user.selectors().front(), with_databases);
  reply.Bulk("selectors");
  reply.Array(user.selectors().size() - 1);
  for (const Selector& selector : user.selectors().subspan(1)) {
    reply.Map(with_databases ? 4 : 3);
    WriteSelector(reply, selector, with_databases);
  }
}

void AclList(CommandContext& context, AccessControl& access) {
  context.reply.Array(access.users().size());
  for (const auto& [name, user] : access.users()) context.reply.Bulk(user.Describe());
}

void AclUsers(CommandContext& context, AccessControl& access) {
  context.reply.Array(access.users().size());
  for (const auto& [name, user] : access.users()) context.reply.Bulk(name);
}

void AclWhoAmI(CommandContext& context) {
  context.reply.Bulk(context.session.user->name());
}

void AclCat(CommandContext& context) {
  if (context.args.size() > 3) return ReplyTooManyArguments(context);
  std::vector<std::string_view> names;
  if (context.args.size() == 2) {
    for (const NamedBit& category : AclCategoryNames()) names.push_back(category.name.substr(1));
  } else if (const uint32_t category = AclCategoryByName(context.args[2]); category != 0) {
    for (const Command& command : CommandTable()) {
      if ((AclCategoriesOf(command) & category) != 0) names.push_back(command.name);
    }
  } else {
    return context.reply.Error("ERR Unknown category '" +
                               std::string(ShownInError(context.args[2], 128)) + "'");
  }
  context.reply.Array(names.size());
  for (const std::string_view name : names) context.reply.Bulk(name);
}

void AclGenPass(CommandContext& context) {
  if (context.args.size() > 3) return ReplyTooManyArguments(context);
  const auto bits = ParseInteger(context.args.size() == 3 ? context.args[2] : "256");
  if (!bits) return context.reply.Error(kNotInteger);
  if (*bits < 1 || *bits > 4096)
    return context.reply.Error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive "
        "number up to 4096");
  const auto digits = static_cast<size_t>(*bits + 3) / 4;
  std::string password;
  while (password.size() < digits) password += NewRunId();
  context.reply.Bulk(password.substr(0, digits));
}

void AclDryRun(CommandContext& context, AccessControl& access) {
  const std::string name(context.args[2]);
  const Args args = context.args.subspan(3);
  if (!access.users().contains(name))
    return context.reply.Error("ERR User '" + name + "' not found");
  const Command* const command = FindByArgs(args);
  if (command == nullptr)
    return context.reply.Error("ERR Command '" + std::string(ShownInError(args[0])) +
                               "' not found");
  if (!ArityMatches(*command, args.size()))
    return context.reply.Error("ERR wrong number of arguments for '" + std::string(command->name) +
                               "' command");
  const auto denial = access.UserNamed(name).Check(*command, args, context.session.database);
  if (!denial) return context.reply.Ok();
  if (denial->reason == Denial::Reason::kDatabase && denial->argument == 0)
    return context.reply.Bulk("This user has no permissions to access a database that '" +
                              std::string(command->name) + "' uses");
  const std::string what = denial->argument == 0
                               ? "run the '" + std::string(command->name)
                               : "access the '" + std::string(args[denial->argument]);
  context.reply.Bulk("This user has no permissions to " + what + "' " +
                     std::string(NameOfReason(denial->reason)));
}

void AclShowLog(CommandContext& context, AccessControl& access) {
  if (context.args.size() > 3) return ReplyTooManyArguments(context);
  resp::ReplyWriter& reply = context.reply;
  AclLog& log = access.log();
  if (EqualsIgnoreCase(context.args.back(), "reset")) {
    log.Clear();
    return reply.Ok();
  }
  const auto wanted = ParseInteger(context.args.size() == 3 ? context.args[2] : "10");
  if (!wanted) return reply.Error(kNotInteger);
  const auto count =
      static_cast<size_t>(std::clamp<int64_t>(*wanted, 0, std::ssize(log.entries())));
  reply.Array(count);
  for (size_t i = 0; i < count; ++i) {
    const AclLog::Entry& entry = log.entries()[i];
    const int64_t age_ms = (context.now.monotonic_us - entry.at_us) / 1000;
    reply.Map(7);
    reply.Bulk("count");
    reply.Integer(entry.count);
    AddText(reply, "reason", NameOfReason(entry.reason));
    AddText(reply, "context", entry.context);
    AddText(reply, "object", entry.object);
    AddText(reply, "username", entry.user);
    reply.Bulk("age-seconds");
    reply.Double(static_cast<double>(age_ms) / 1000);
    AddText(reply, "client-info", entry.client);
  }
}

void AclLoad(CommandContext& context, const Config& config, AccessControl& access,
             RemoteSubscribers& subscribers) {
  if (config.aclfile.empty()) return context.reply.Error(kNoAclFile);
  auto users = ReadUsers(config);
  if (!users)
    return context.reply.Error("ERR " + users.error() +
                               ". WARNING: ACL errors detected, no change to the previously active "
                               "ACL rules was performed");
  subscribers.AwaitAllPeers(context.session, context.now);
  access.Load(*std::move(users), context.now);
  context.reply.Ok();
}

void AclSave(CommandContext& context, const Config& config, AccessControl& access) {
  const std::string& path = config.aclfile;
  if (path.empty()) return context.reply.Error(kNoAclFile);
  Users users = access.ForFiles();
  const auto text = FormatAclFile(users);
  const auto written = text ? ReplaceFile(path, *text) : std::unexpected(text.error());
  if (!written)
    return context.reply.Error("ERR There was an error trying to save the ACLs to " + path + ": " +
                               written.error());
  access.NoteFiles(std::move(users));
  context.reply.Ok();
}

}  // namespace cartwheel::server
