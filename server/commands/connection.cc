// Commands about the connection itself: who the client is, what it speaks, which database it means.
#include <cstdint>
#include <string>

#include "server/client/client_info.h"
#include "server/client/clients.h"
#include "server/config/config.h"
#include "server/invoke/access_control.h"
#include "server/invoke/select.h"
#include "server/peers/member.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"
#include "server/text/version.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kWrongPassword =
    "WRONGPASS invalid username-password pair or user is disabled.";

// [AUTH user password] [SETNAME name] of HELLO, any number of them. As in Redis each takes effect
// as it is read, also when a later one is wrong. The error reply, or empty.
std::string ApplyHelloOptions(CommandContext& context, AccessControl& access, Args options) {
  while (!options.empty()) {
    if (EqualsIgnoreCase(options[0], "auth") && options.size() > 2) {
      if (!access.LogIn(context.session, options[1], options[2], context.now)) {
        return std::string(kWrongPassword);
      }

      options = options.subspan(3);
    } else if (EqualsIgnoreCase(options[0], "setname") && options.size() > 1) {
      if (!IsClientName(options[1])) return std::string(kInvalidClientName);
      context.session.settings.name = options[1];
      options = options.subspan(2);
    } else {
      return "ERR Syntax error in HELLO option '" + std::string(ShownInError(options[0])) + "'";
    }
  }
  return "";
}

void DescribeServer(CommandContext& context, const Member& member) {
  resp::ReplyWriter reply = context.session.writer();
  const bool is_sentinel = context.session.is_of_sentinel;
  reply.Map(is_sentinel ? 6 : 7);
  reply.Bulk("server");
  reply.Bulk("redis");
  reply.Bulk("version");
  reply.Bulk(kRedisVersion);
  reply.Bulk("proto");
  reply.Integer(static_cast<int64_t>(context.session.protocol));
  reply.Bulk("id");
  reply.Integer(static_cast<int64_t>(context.session.id));
  reply.Bulk("mode");
  reply.Bulk(is_sentinel ? "sentinel" : member.shows_cluster() ? "cluster" : "standalone");
  if (!is_sentinel) {
    reply.Bulk("role");
    reply.Bulk("master");
  }
  reply.Bulk("modules");
  reply.Array(0);
}

}  // namespace

void Hello(CommandContext& context, const Member& member, AccessControl& access) {
  Session& session = context.session;
  resp::Protocol protocol = session.protocol;
  if (context.args.size() > 1) {
    const auto version = ParseInteger(context.args[1]);
    if (!version) {
      context.reply.Error("ERR Protocol version is not an integer or out of range");
      return;
    }
    if (*version != 2 && *version != 3) {
      context.reply.Error("NOPROTO unsupported protocol version");
      return;
    }
    protocol = static_cast<resp::Protocol>(*version);
    const std::string error = ApplyHelloOptions(context, access, context.args.subspan(2));
    if (!error.empty()) {
      context.reply.Error(error);
      return;
    }
  }
  if (session.must_authenticate()) {
    context.reply.Error(
        "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO "
        "AUTH <user> <pass> option can be used to authenticate the client and select the RESP "
        "protocol version at the same time");
    return;
  }
  session.protocol = protocol;
  DescribeServer(context, member);
}

void Auth(CommandContext& context, AccessControl& access) {
  const Args args = context.args;
  if (args.size() > 3) {
    context.reply.Error(kSyntaxError);
    return;
  }
  if (args.size() == 2 && access.default_user().has_no_password()) {
    context.reply.Error(
        "ERR AUTH <password> called without any password configured for the default user. Are you "
        "sure your configuration is correct?");
    return;
  }
  const std::string_view user = args.size() == 3 ? args[1] : kDefaultUser;
  if (!access.LogIn(context.session, user, args.back(), context.now)) {
    context.reply.Error(kWrongPassword);
    return;
  }

  context.reply.Ok();
}

// A RESP2 client that is subscribed takes everything for messages, so it gets its PONG as one.
void Ping(CommandContext& context) {
  const Args args = context.args;
  const Session& session = context.session;
  if (args.size() > 2) {
    context.reply.Error("ERR wrong number of arguments for 'ping' command");
  } else if (session.subscribed() && session.protocol == resp::Protocol::kResp2) {
    context.reply.Array(2);
    context.reply.Bulk("pong");
    context.reply.Bulk(args.size() == 2 ? args[1] : "");
  } else if (args.size() == 2) {
    context.reply.Bulk(args[1]);
  } else {
    context.reply.SimpleString("PONG");
  }
}

void Echo(CommandContext& context) {
  context.reply.Bulk(context.args[1]);
}

void Quit(CommandContext& context, Clients& clients) {
  context.reply.Ok();
  clients.Close(context.session, "QUIT", true);
}

// The connection as it was when it was made, but for its id, its library and, as in Redis,
// NO-EVICT.
void Reset(CommandContext& context, Clients& clients, const Member& member, AccessControl& access) {
  Session& session = context.session;
  clients.ResetTransaction(session);
  clients.pub_sub().UnsubscribeAll(session);
  clients.monitors().Remove(session);
  clients.tracking().Disable(session);
  session.settings.name.clear();
  session.protocol = resp::Protocol::kResp2;
  session.database = 0;
  session.levels = member.default_levels();
  session.order.is_by_key = false;
  access.LogOut(session);
  session.settings.no_touch = false;
  session.settings.reads_anywhere = false;
  session.settings.asking = false;
  // A RESET behind CLIENT REPLY SKIP is the one that is skipped.
  if (session.reply_mode == ReplyMode::kOff) {
    session.reply_mode = ReplyMode::kOn;
  }
  session.writer().SimpleString("RESET");
}

void Select(CommandContext& context, const Config& config) {
  const auto database = ParseSelect(context.args, config);
  if (!database) return context.reply.Error(database.error());
  context.session.database = *database;
  context.reply.Ok();
}

}  // namespace cartwheel::server
