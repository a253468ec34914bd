// CLIENT TRACKING and the commands beside it.
#include <string>
#include <utility>
#include <vector>

#include "server/client/clients.h"
#include "server/invoke/remote_subscribers.h"
#include "server/table/handlers.h"
#include "server/text/errors.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using Prefixes = std::vector<std::string_view>;

// This function and the next two return the error, or "".
std::string ParseTrackingModes(Args options, const Clients& clients, TrackingModes& modes,
                               Prefixes& prefixes) {
  for (size_t i = 0; i < options.size(); ++i) {
    const std::string word = ToLower(options[i]);
    if (word == "redirect" && i + 1 < options.size()) {
      if (modes.redirect != 0) return "ERR A client can only redirect to a single other client";
      const auto id = ParseInteger(options[++i]);
      if (!id) return std::string(kNotInteger);
      modes.redirect = static_cast<SessionId>(*id);
      if (clients.Find(modes.redirect) == nullptr)
        return "ERR The client ID you want redirect to does not exist";
    } else if (word == "prefix" && i + 1 < options.size()) {
      prefixes.push_back(options[++i]);
    } else if (word == "bcast" || word == "noloop") {
      (word == "bcast" ? modes.broadcasts : modes.skips_own_writes) = true;
    } else if (word == "optin" || word == "optout") {
      (word == "optin" ? modes.opts_in : modes.opts_out) = true;
    } else {
      return std::string(kSyntaxError);
    }
  }
  return "";
}

std::string WhyNotModes(const TrackingModes& before, const TrackingModes& modes,
                        const Prefixes& prefixes) {
  const auto cannot_switch = [](std::string_view what) {
    return "ERR You can't switch " + std::string(what) +
           " before disabling tracking for this client, and then re-enabling it with a different "
           "mode.";
  };
  if (!modes.broadcasts && !prefixes.empty())
    return "ERR PREFIX option requires BCAST mode to be enabled";
  if (before.is_on && before.broadcasts != modes.broadcasts)
    return cannot_switch("BCAST mode on/off");
  if (modes.broadcasts && (modes.opts_in || modes.opts_out))
    return "ERR OPTIN and OPTOUT are not compatible with BCAST";
  if (modes.opts_in && modes.opts_out)
    return "ERR You can't specify both OPTIN mode and OPTOUT mode";
  const bool switches = (modes.opts_in && before.opts_out) || (modes.opts_out && before.opts_in);
  return switches ? cannot_switch("OPTIN/OPTOUT mode") : "";
}

std::string WhyNotPrefixes(const TrackingModes& before, const Prefixes& prefixes) {
  for (size_t i = 0; i < prefixes.size(); ++i) {
    const auto overlap = [&](std::string_view other, std::string_view kind) {
      if (!other.starts_with(prefixes[i]) && !prefixes[i].starts_with(other)) return std::string();
      return "ERR Prefix '" + std::string(ShownInError(prefixes[i])) + "' overlaps with " +
             std::string(kind) + " prefix '" + std::string(ShownInError(other)) +
             "'. Prefixes for a single client must not overlap.";
    };
    for (const std::string& other : before.prefixes) {
      if (std::string error = overlap(other, "an existing"); !error.empty()) return error;
    }
    for (size_t j = i + 1; j < prefixes.size(); ++j) {
      if (std::string error = overlap(prefixes[j], "another provided"); !error.empty())
        return error;
    }
  }
  return "";
}

}  // namespace

void ClientTracking(CommandContext& context, Clients& clients, RemoteSubscribers& subscribers) {
  Session& session = context.session;
  TrackingModes modes{.is_on = EqualsIgnoreCase(context.args[2], "on")};
  Prefixes prefixes;
  std::string error = ParseTrackingModes(context.args.subspan(3), clients, modes, prefixes);
  if (error.empty() && !modes.is_on && !EqualsIgnoreCase(context.args[2], "off"))
    error = kSyntaxError;
  if (error.empty() && modes.is_on) error = WhyNotModes(session.tracking, modes, prefixes);
  if (error.empty() && modes.is_on) error = WhyNotPrefixes(session.tracking, prefixes);
  if (!error.empty()) return context.reply.Error(error);
  // The Sentinel port asks for no password, so it tells of no key.
  if (modes.is_on && !session.is_of_sentinel) {
    if (modes.broadcasts && prefixes.empty()) prefixes.emplace_back();
    modes.prefixes = std::move(session.tracking.prefixes);
    session.tracking = std::move(modes);
    clients.tracking().Enable(session, prefixes);
    subscribers.AwaitPeers(session, context.now);
  } else {
    clients.tracking().Disable(session);
  }
  context.reply.Ok();
}

void ClientCaching(CommandContext& context) {
  TrackingModes& modes = context.session.tracking;
  if (!modes.is_on) {
    return context.reply.Error(
        "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or "
        "OPTOUT mode enabled");
  }
  const bool is_yes = EqualsIgnoreCase(context.args[2], "yes");
  if (!is_yes && !EqualsIgnoreCase(context.args[2], "no")) return context.reply.Error(kSyntaxError);
  if (is_yes ? !modes.opts_in : !modes.opts_out) {
    return context.reply.Error(
        is_yes ? "ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode."
               : "ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.");
  }
  modes.is_next_special = true;
  context.reply.Ok();
}

void ClientGetRedir(CommandContext& context) {
  context.reply.Integer(context.session.tracking.shown_redirect());
}

void ClientTrackingInfo(CommandContext& context) {
  const TrackingModes& modes = context.session.tracking;
  std::vector<std::string_view> flags = {modes.is_on ? "on" : "off"};
  if (modes.broadcasts) flags.emplace_back("bcast");
  if (modes.opts_in || modes.opts_out) flags.emplace_back(modes.opts_in ? "optin" : "optout");
  if (modes.is_next_special) flags.emplace_back(modes.opts_in ? "caching-yes" : "caching-no");
  if (modes.skips_own_writes) flags.emplace_back("noloop");
  if (modes.is_redirect_broken) flags.emplace_back("broken_redirect");
  resp::ReplyWriter& reply = context.reply;
  reply.Map(3);
  reply.Bulk("flags");
  reply.Set(flags.size());
  for (const std::string_view flag : flags) reply.Bulk(flag);
  reply.Bulk("redirect");
  reply.Integer(modes.shown_redirect());
  reply.Bulk("prefixes");
  reply.Array(modes.prefixes.size());
  for (const std::string& prefix : modes.prefixes) reply.Bulk(prefix);
}

}  // namespace cartwheel::server
