// CLIENT: what the server knows of its connections, and what may be done to them.
#include <optional>
#include <string>

#include "server/calls/calls.h"
#include "server/client/client_info.h"
#include "server/client/clients.h"
#include "server/invoke/access_control.h"
#include "server/invoke/pauses.h"
#include "server/ops/repeats.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"
#include "server/text/timeout_argument.h"

namespace cartwheel::server {
namespace {

// nullopt after an error reply. No client is a master, but one may ask for them.
std::optional<ClientClass> ParseClientClass(CommandContext& context, std::string_view text) {
  if (EqualsIgnoreCase(text, "normal")) return ClientClass::kNormal;
  if (EqualsIgnoreCase(text, "pubsub")) return ClientClass::kPubSub;
  if (EqualsIgnoreCase(text, "slave") || EqualsIgnoreCase(text, "replica"))
    return ClientClass::kReplica;
  if (EqualsIgnoreCase(text, "master")) return ClientClass::kMaster;
  context.reply.Error("ERR Unknown client type '" + std::string(ShownInError(text)) + "'");
  return std::nullopt;
}

// A monitor is a normal client to CLIENT LIST and CLIENT KILL.
bool IsOfClass(const Session& session, ClientClass wanted) {
  if (session.settings.is_replica) return wanted == ClientClass::kReplica;
  return wanted == (session.subscribed() ? ClientClass::kPubSub : ClientClass::kNormal);
}

// nullopt after an error reply.
std::optional<bool> ParseOnOff(CommandContext& context, std::string_view text) {
  if (EqualsIgnoreCase(text, "on")) return true;
  if (EqualsIgnoreCase(text, "off")) return false;
  context.reply.Error(kSyntaxError);
  return std::nullopt;
}

struct KillFilter {
  std::optional<SessionId> id;
  std::optional<ClientClass> client_class;
  std::string_view address;  // empty: any
  std::string_view local_address;
  const User* user = nullptr;
  int64_t connected_by_us = INT64_MAX;
  bool skip_caller = true;

  bool Matches(const Session& session) const {
    return session.connected_at.monotonic_us <= connected_by_us &&
           (user == nullptr || session.user == user) && (!id || session.id == *id) &&
           (!client_class || IsOfClass(session, *client_class)) &&
           (address.empty() || session.endpoint.address == address) &&
           (local_address.empty() || session.endpoint.local_address == local_address);
  }
};

// One filter and its value. False after an error reply.
bool ParseKillFilter(CommandContext& context, AccessControl& access, std::string_view name,
                     std::string_view value, KillFilter& filter) {
  if (EqualsIgnoreCase(name, "id")) {
    const auto id = ParseInteger(value);
    if (!id || *id < 1) {
      context.reply.Error("ERR client-id should be greater than 0");
      return false;
    }
    filter.id = static_cast<SessionId>(*id);
  } else if (EqualsIgnoreCase(name, "type")) {
    filter.client_class = ParseClientClass(context, value);
    return filter.client_class.has_value();
  } else if (EqualsIgnoreCase(name, "maxage")) {
    const auto seconds = ParseInteger(value);
    if (!seconds || *seconds < 1) {
      context.reply.Error(seconds ? "ERR maxage should be greater than 0"
                                  : "ERR maxage is not an integer or out of range");
      return false;
    }
    filter.connected_by_us =
        context.now.monotonic_us - std::min<int64_t>(*seconds, INT32_MAX) * 1'000'000;
  } else if (EqualsIgnoreCase(name, "addr")) {
    filter.address = value;
  } else if (EqualsIgnoreCase(name, "laddr")) {
    filter.local_address = value;
  } else if (EqualsIgnoreCase(name, "user")) {
    filter.user = &access.UserNamed(value);
    if (access.users().contains(value)) return true;
    context.reply.Error("ERR No such user '" + std::string(ShownInError(value)) + "'");
    return false;
  } else if (EqualsIgnoreCase(name, "skipme") && EqualsIgnoreCase(value, "yes")) {
    filter.skip_caller = true;
  } else if (EqualsIgnoreCase(name, "skipme") && EqualsIgnoreCase(value, "no")) {
    filter.skip_caller = false;
  } else {
    context.reply.Error(kSyntaxError);
    return false;
  }
  return true;
}

size_t Kill(CommandContext& context, Clients& clients, const KillFilter& filter) {
  size_t killed = 0;
  for (const auto& [id, session] : clients.all()) {
    const bool caller = session.get() == &context.session;
    if ((caller && filter.skip_caller) || session->closing() || !filter.Matches(*session)) continue;
    clients.Close(*session, "CLIENT KILL", caller);
    ++killed;
  }
  return killed;
}

void ReplyLines(CommandContext& context, const std::string& lines) {
  context.reply.Verbatim(lines, "txt");
}

void ListByClass(CommandContext& context, Clients& clients, std::optional<ClientClass> wanted) {
  std::string lines;
  for (const auto& [id, session] : clients.all()) {
    if (session->ending == Ending::kNow || (wanted && !IsOfClass(*session, *wanted))) continue;
    lines += DescribeClient(*session, context.now, id == context.session.id) + '\n';
  }
  ReplyLines(context, lines);
}

void ListByIds(CommandContext& context, Clients& clients, Args ids) {
  std::string lines;
  for (std::string_view text : ids) {
    const auto id = ParseInteger(text);
    if (!id) {
      context.reply.Error("ERR Invalid client ID");
      return;
    }
    const auto& sessions = clients.all();
    const auto found = sessions.find(static_cast<SessionId>(*id));
    if (found == sessions.end() || found->second->ending == Ending::kNow) continue;
    if (lines.size() > kMostRepeatedBytes) return context.reply.Error(kRepeatsTooMuch);
    lines += DescribeClient(*found->second, context.now, found->first == context.session.id) + '\n';
  }
  ReplyLines(context, lines);
}

}  // namespace

void ClientId(CommandContext& context) {
  context.reply.Integer(static_cast<int64_t>(context.session.id));
}

void ClientGetName(CommandContext& context) {
  const std::string& name = context.session.settings.name;
  name.empty() ? context.reply.Null() : context.reply.Bulk(name);
}

void ClientSetName(CommandContext& context) {
  if (!IsClientName(context.args[2])) {
    context.reply.Error(kInvalidClientName);
    return;
  }
  context.session.settings.name = context.args[2];
  context.reply.Ok();
}

void ClientSetInfo(CommandContext& context) {
  const std::string option(context.args[2]);
  std::string* field = nullptr;
  if (EqualsIgnoreCase(option, "lib-name")) field = &context.session.settings.library_name;
  if (EqualsIgnoreCase(option, "lib-ver")) field = &context.session.settings.library_version;
  if (field == nullptr) {
    context.reply.Error("ERR Unrecognized option '" + option + "'");
  } else if (!IsClientName(context.args[3])) {
    context.reply.Error("ERR " + option +
                        " cannot contain spaces, newlines or special characters.");
  } else {
    *field = context.args[3];
    context.reply.Ok();
  }
}

void ClientInfo(CommandContext& context) {
  ReplyLines(context, DescribeClient(context.session, context.now, /*asks=*/true) + '\n');
}

void ClientList(CommandContext& context, Clients& clients) {
  const Args args = context.args;
  if (args.size() == 2) {
    ListByClass(context, clients, std::nullopt);
  } else if (args.size() == 4 && EqualsIgnoreCase(args[2], "type")) {
    if (const auto wanted = ParseClientClass(context, args[3]))
      ListByClass(context, clients, wanted);
  } else if (args.size() > 3 && EqualsIgnoreCase(args[2], "id")) {
    ListByIds(context, clients, args.subspan(3));
  } else {
    context.reply.Error(kSyntaxError);
  }
}

void ClientKill(CommandContext& context, Clients& clients, AccessControl& access) {
  const Args args = context.args;
  KillFilter filter;
  if (args.size() == 3) {
    filter.address = args[2];
    filter.skip_caller = false;
    Kill(context, clients, filter) > 0 ? context.reply.Ok()
                                       : context.reply.Error("ERR No such client");
    return;
  }
  for (size_t i = 2; i < args.size(); i += 2) {
    if (i + 1 == args.size()) {
      context.reply.Error(kSyntaxError);
      return;
    }
    if (!ParseKillFilter(context, access, args[i], args[i + 1], filter)) return;
  }
  context.reply.Integer(static_cast<int64_t>(Kill(context, clients, filter)));
}

void ClientReply(CommandContext& context) {
  using Mode = ReplyMode;
  Mode& mode = context.session.reply_mode;
  // In a transaction it is about what follows EXEC, whose reply has an element for each command.
  bool replies = context.session.exec.is_running;
  if (EqualsIgnoreCase(context.args[2], "on")) {
    mode = Mode::kOn;
    replies = true;
  } else if (EqualsIgnoreCase(context.args[2], "off")) {
    mode = Mode::kOff;
  } else if (EqualsIgnoreCase(context.args[2], "skip")) {
    if (mode != Mode::kOff) mode = Mode::kSkipNext;
  } else {
    return context.reply.Error(kSyntaxError);
  }
  if (replies) context.reply.Ok();
}

void ClientPause(CommandContext& context, Pauses& pauses) {
  const Args args = context.args;
  auto mode = Pauses::Mode::kAll;
  if (args.size() > 4) {
    ReplyTooManyArguments(context);
    return;
  }
  if (args.size() == 4 && EqualsIgnoreCase(args[3], "write")) {
    mode = Pauses::Mode::kWrite;
  } else if (args.size() == 4 && !EqualsIgnoreCase(args[3], "all")) {
    context.reply.Error("ERR CLIENT PAUSE mode must be WRITE or ALL");
    return;
  }
  const auto until_us = ParseTimeoutMs(args[2], context.now);
  if (!until_us) {
    context.reply.Error(until_us.error());
    return;
  }
  pauses.Pause(mode, *until_us);
  context.reply.Ok();
}

void ClientUnpause(CommandContext& context, Pauses& pauses) {
  pauses.Unpause(context.now);
  context.reply.Ok();
}

// A blocked client gets the reply it would have got in the end, or an error.
void ClientUnblock(CommandContext& context, Clients& clients, Calls& calls) {
  const Args args = context.args;
  if (args.size() > 4) {
    ReplyTooManyArguments(context);
    return;
  }
  const bool by_error = args.size() == 4 && EqualsIgnoreCase(args[3], "error");
  if (args.size() == 4 && !by_error && !EqualsIgnoreCase(args[3], "timeout")) {
    context.reply.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    return;
  }
  const auto id = ParseInteger(args[2]);
  if (!id) {
    context.reply.Error(kNotInteger);
    return;
  }
  constexpr std::string_view kUnblocked = "UNBLOCKED client unblocked via CLIENT UNBLOCK";
  Session* const session = clients.Find(static_cast<SessionId>(*id));
  if (session == nullptr) return context.reply.Integer(0);
  const auto* const blocked = std::get_if<Blocked>(&session->wait);
  if (blocked == nullptr)
    return context.reply.Integer(calls.Unblock(*session, by_error ? kUnblocked : "") ? 1 : 0);
  clients.Answer(*session, by_error ? ErrorReply(kUnblocked).bytes : blocked->at_timeout,
                 Position::RestsOn::kNothing, context.now);
  context.reply.Integer(1);
}

void ClientNoEvict(CommandContext& context) {
  const auto on = ParseOnOff(context, context.args[2]);
  if (!on) return;
  context.session.settings.no_evict = *on;
  context.reply.Ok();
}

void ClientNoTouch(CommandContext& context) {
  const auto on = ParseOnOff(context, context.args[2]);
  if (!on) return;
  context.session.settings.no_touch = *on;
  context.reply.Ok();
}

}  // namespace cartwheel::server
