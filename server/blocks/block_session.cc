#include "server/blocks/block_session.h"

#include <algorithm>
#include <utility>

#include "server/invoke/client_words.h"
#include "server/text/log.h"

namespace cartwheel::server {

BlockSession::BlockSession(const Parts& parts)
    : parts_(parts),
      session_(0, Endpoint{.address = std::string(kScriptAddress), .local_address = {}}, Now{}) {}

void BlockSession::Begin(Client client, KeyView& view, Now now) {
  client_ = std::move(client);
  now_ = now;
  published_.clear();
  read_only_ = allows_oom_ = false;
  session_.database = client_.database;
  session_.caller = client_.id;
  session_.protocol = client_.protocol;
  session_.settings.no_touch = client_.no_touch;
  session_.view = &view;
  FindUser();
}

void BlockSession::FindUser() {
  session_.user = client_.user ? &parts_.access.UserNamed(*client_.user) : nullptr;
}

ScriptEngine::State BlockSession::BeginScript(ScriptEngine& engine, const Command& command,
                                              Args args, const BlockArgs& parts, ScriptHost& host,
                                              int64_t slice_us, std::string& error) {
  const bool read_only = (command.flags & kReadOnly) != 0;
  std::vector<std::string_view> client_names;
  if (std::ranges::any_of(parts.keys, cluster::IsTagged)) {
    client_names.resize(parts.keys.size());
    std::ranges::transform(parts.keys, client_names.begin(), cluster::ClientNameOf);
  }
  const ScriptEngine::Run run{.keys = client_names.empty() ? parts.keys : client_names,
                              .args = parts.rest,
                              .protocol = client_.protocol};
  const auto may_run = [&](const ScriptFlags& flags) {
    error = WhyNotRun(flags, read_only);
    read_only_ = read_only || flags.no_writes;
    allows_oom_ = flags.allow_oom;
    return error.empty();
  };
  if (command.program == Program::kFunction) {
    const ScriptFunction* const function = engine.functions().Find(args[1]);
    if (function == nullptr) {
      error = kNoSuchFunction;
    } else if (may_run(function->flags)) {
      return engine.Begin(*function, run, host, slice_us);
    }
    return ScriptEngine::State::kEnded;
  }
  const Script* script = nullptr;
  if (command.program == Program::kSha) {
    script = engine.Find(args[1]);
    if (script == nullptr) error = kNoMatchingScript;
  } else if (const auto loaded = engine.Load(args[1]); loaded) {
    script = *loaded;
  } else {
    error = "ERR " + loaded.error();
  }
  if (script == nullptr) return ScriptEngine::State::kEnded;
  read_only_ = read_only;
  allows_oom_ = false;
  // Only a script whose first line says what it does is held to that.
  if (script->flags().declared && !may_run(script->flags())) return ScriptEngine::State::kEnded;
  return engine.Begin(*script, run, host, slice_us);
}

std::string BlockSession::WhyNotRun(const ScriptFlags& flags, bool read_only) {
  if (flags.no_cluster && parts_.member.has_peers()) {
    return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
  }
  if (read_only && !flags.no_writes) {
    return "ERR Can not execute a script with write flag using *_ro command.";
  }
  if (!flags.no_writes && !parts_.member.WhyNoWrites().empty())
    return std::string(parts_.member.WhyNoWrites());
  if (!flags.allow_oom && !flags.no_writes && !WhyNoRoom(*FindCommand("set"), {}).empty()) {
    return "OOM allow-oom flag is not set on the script, can not run it when used memory > "
           "'maxmemory'";
  }
  return {};
}

// A script does not get around the limit of the node that it was sent to.
std::string_view BlockSession::WhyNoRoom(const Command& command, Args args) {
  return parts_.subscribers.IsFull(client_.gateway)
             ? kOutOfMemory
             : parts_.space.WhyNone(session_, command, args, now_);
}

std::optional<bool> BlockSession::MayCall(Args args) {
  std::vector<std::string_view> words;
  args = InWordsOfTable(parts_.config.renamed_commands, args, words);
  const Command* const command = args.empty() ? nullptr : FindByArgs(args);
  if (command == nullptr) return std::nullopt;
  return session_.user == nullptr || !session_.user->Check(*command, args, session_.database);
}

void BlockSession::Log(ScriptLogLevel level, std::string_view text) {
  switch (level) {
    case ScriptLogLevel::kDebug: return LogDebug(text);
    case ScriptLogLevel::kVerbose: return LogVerbose(text);
    case ScriptLogLevel::kNotice: return LogNotice(text);
    case ScriptLogLevel::kWarning: return LogWarning(text);
  }
}

// The order of the checks and their texts are Redis's.
std::string BlockSession::WhyNotCall(const Command* command, Args args, bool has_written) {
  const bool runs =
      command != nullptr && (command->parse != nullptr || command->handler != nullptr);
  if (command == nullptr) return "ERR Unknown Redis command called from script";
  if (!runs || !ArityMatches(*command, args.size())) {
    return "ERR Wrong number of args calling Redis command from script";
  }
  if ((command->flags & kNoScript) != 0) {
    return "ERR This Redis command is not allowed from script";
  }
  if (session_.user != nullptr) {
    std::string error =
        parts_.access.WhyDenied(session_, *command, args, AccessControl::Place::kScript, now_);
    if (!error.empty()) return error;
  }
  if (read_only_ && (command->flags & (kWrite | kMayReplicate)) != 0) {
    return "ERR Write commands are not allowed from read-only scripts.";
  }
  if (command->HasFlag(kWrite) && !parts_.member.WhyNoWrites().empty())
    return std::string(parts_.member.WhyNoWrites());
  if (!parts_.config.backup.empty() &&
      (command->walk == WalkKind::kFlushAll || command->walk == WalkKind::kFlushDb))
    return "ERR a script cannot flush while backups are on, since they would lack the moment "
           "before it. Send the flush by itself, or in a transaction";
  // A script that has written something is not stopped halfway.
  if ((command->flags & kDenyOom) != 0 && !allows_oom_ && !has_written) {
    if (const std::string_view error = WhyNoRoom(*command, args); !error.empty()) {
      return std::string(error);
    }
  }
  if (HasReservedKey(*command, args)) return std::string(kReservedKey);
  if (parts_.member.has_peers() && command->HasTrait(kNeedsReplica))
    return "ERR '" + std::string(command->name) + "' is not allowed from a script in a cluster";
  return {};
}

void BlockSession::TakeOutput(std::string& reply) {
  constexpr size_t kKeptBytes = 1 << 20;
  std::string& output = session_.replies.output();
  reply += output;
  output.clear();
  if (output.capacity() > kKeptBytes) std::string().swap(output);
}

// A script that may run again must not publish twice: what it says goes out at its end.
void BlockSession::Defer(Args args, resp::Protocol protocol, std::string& reply) {
  published_.emplace_back(args.begin(), args.end());
  const auto kind = FindCommand(args[0])->channels == Channels::kPublishesToShard
                        ? PubSub::Kind::kShard
                        : PubSub::Kind::kChannel;
  const size_t receivers = parts_.clients.pub_sub().ReceiverCount(kind, args[1]) +
                           parts_.subscribers.ReceiversElsewhere(kind, args[1]);
  resp::ReplyWriter(reply, protocol).Integer(static_cast<int64_t>(receivers));
}

void BlockSession::Publish(Now now) {
  if (!published_.empty()) FindUser();
  for (const auto& command : std::exchange(published_, {})) {
    const std::vector<std::string_view> args(command.begin(), command.end());
    parts_.invoker.CallUncounted(session_, *FindCommand(args[0]), args, now);
    session_.replies.Drop(0);
  }
}

}  // namespace cartwheel::server
