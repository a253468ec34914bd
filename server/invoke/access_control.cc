#include "server/invoke/access_control.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <ranges>
#include <utility>
#include <vector>

#include "server/client/client_info.h"
#include "server/peers/membership_driver.h"
#include "server/peers/node_driver.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kProtectedMode =
    "DENIED Cartwheel is running in protected mode: no password is set, so it accepts connections "
    "from this machine only. Either set one ('requirepass' in the configuration, or CONFIG SET "
    "requirepass from a connection on this machine), or, on a network you trust, turn the "
    "protection off with 'protected-mode no'.";

constexpr std::string_view kUsersUnknown =
    "CLUSTERDOWN nothing was done: this node is new, and no other member has told it the cluster's "
    "users yet";

std::string TextOfDenial(Denial::Reason reason, const Command& command,
                         AccessControl::Place place) {
  const auto choose = [reason](const std::string& of_command, const char* of_key,
                               const char* of_channel) {
    if (reason == Denial::Reason::kDatabase) return std::string("access the database");
    return reason == Denial::Reason::kCommand ? of_command
           : reason == Denial::Reason::kKey   ? of_key
                                              : of_channel;
  };
  constexpr const char* kChannels = "access one of the channels used as arguments";
  if (place == AccessControl::Place::kScript) {
    return "ERR The user executing the script can't " +
           choose("run this command or subcommand",
                  "access at least one of the keys mentioned in the command arguments",
                  "publish to the channel mentioned in the command");
  }
  if (place == AccessControl::Place::kExec) {
    return "NOPERM ACLs rules changed between the moment the transaction was accumulated and the "
           "EXEC call. This command is no longer allowed for the following reason: no permission "
           "to " +
           choose("execute the command or subcommand", "touch the specified keys", kChannels);
  }
  return "NOPERM this user has no permissions to " +
         choose("run the '" + std::string(command.name) + "' command",
                "access one of the keys used as arguments", kChannels);
}

// Whether the session still gets something without a request, and may not any more.
bool HasLostRight(const Session& session) {
  if (session.is_of_sentinel) return false;
  const User& user = *session.user;
  const auto has_lost = [&user](const auto& channels, bool are_patterns) {
    return std::ranges::any_of(channels, [&](std::string_view channel) {
      return std::ranges::none_of(user.selectors(), [&](const Selector& each) {
        return each.AllowsChannel(channel, are_patterns);
      });
    });
  };
  if (has_lost(session.subscriptions.channels, false) ||
      has_lost(session.subscriptions.shard_channels, false) ||
      has_lost(session.subscriptions.patterns, true))
    return true;
  if (session.monitoring && user.Check(*FindCommand("monitor"), {}, session.database)) return true;
  const std::vector<std::string_view> args(session.blocked_in.begin(), session.blocked_in.end());
  return session.Is<Blocked, AwaitsCalls>() && !args.empty() &&
         session.last_command == FindCommand(args[0]) &&
         user.Check(*session.last_command, args, session.database);
}

}  // namespace

AccessControl::AccessControl(const Config& config, cluster::Replica& replica, Member& member,
                             Clients& clients, Users in_files, Now now)
    : config_(config),
      replica_(replica),
      member_(member),
      clients_(clients),
      own_default_(DefaultOfRequirepass()) {
  const auto [own, is_of_requirepass] = in_files.emplace(kDefaultUser, own_default_);
  own_default_ = own->second;
  users_ = in_files_ = std::move(in_files);
  default_ = &UserNamed(kDefaultUser);
  if (!member.has_peers()) return;
  register_.emplace(replica.engine(), member.options().self);
  if (register_->is_blank() && member.driver() != nullptr &&
      member.driver()->membership().agreed().has_record())
    register_->NoteKnown();
  if (!knows_users()) register_->Forget(in_files_);
  const bool default_has_changed = knows_users() && register_->TakeFiles(users_, now.unix_ms());
  for (const std::string& name : register_->Names()) Adopt(name, register_->Find(name));
  FollowCluster(now);
  if (!default_has_changed || !register_->Find(kDefaultUser)) return;
  // A line that is taken out of one node's files must not open the whole cluster.
  if (!is_of_requirepass) Set(own_default_, now);
  if (is_of_requirepass && !own_default_.IsOpen()) TakeRequirepass(now);
}

User AccessControl::DefaultOfRequirepass() const {
  User user(kDefaultUser);
  std::ignore = user.Apply(WordsOfRules("on ~* &* +@all"));
  user.Require(config_.requirepass, config_.requirepass_also);
  return user;
}

const User& AccessControl::UserNamed(std::string_view name) const {
  const auto found = users_.find(name);
  return found == users_.end() ? nobody_ : found->second;
}

// ---- sessions

std::string_view AccessControl::Admit(Session& session) const {
  const Endpoint& endpoint = session.endpoint;
  LogOut(session);
  session.is_of_sentinel = CameInAt(config_.sentinel_port, endpoint);
  session.socket.shakes_hands = endpoint.tls;
  session.is_stranger = session.must_authenticate() || endpoint.tls;
  if (clients_.all().size() > static_cast<size_t>(config_.maxclients))
    return "ERR max number of clients reached";
  const bool is_remote = !endpoint.loopback && !endpoint.unix_socket;
  return config_.protected_mode && session.authenticated && is_remote ? kProtectedMode : "";
}

void AccessControl::LogOut(Session& session) const {
  session.user = default_;
  session.authenticated = default_->IsOpen();
}

bool AccessControl::LogIn(Session& session, std::string_view name, std::string_view password,
                          Now now) {
  const User& user = UserNamed(name);
  if (!user.Accepts(password)) {
    Log(session, Denial::Reason::kAuth, "AUTH", name, now);
    return false;
  }
  session.user = &user;
  session.authenticated = true;
  session.is_stranger = false;
  return true;
}

std::string AccessControl::WhyDenied(const Session& session, const Command& command, Args args,
                                     Place place, Now now) {
  const auto denial =
      session.user->Check(command, args, session.transaction.selects.value_or(session.database));
  if (!denial) return "";
  Log(session, denial->reason, denial->argument == 0 ? command.name : args[denial->argument],
      session.user->name(), now);
  return TextOfDenial(denial->reason, command, place);
}

bool AccessControl::NeedsUsers(const Session& session, const Command& command) const {
  if (session.is_of_sentinel || session.is_own) return false;
  if (!knows_users()) return !command.HasTrait(kIsProbe);
  return !session.must_authenticate() &&
         (session.HasFlagOf(command, kWrite | kReadOnly | kMayReplicate) ||
          (command.acl & kAclScripting) != 0);
}

std::string AccessControl::WhyClosed(const Session& session, const Command& command) const {
  if (!NeedsUsers(session, command)) return "";
  if (std::string why = member_.WhyNotServing(); !why.empty()) return why;
  return member_.awaits_peers() || !awaited_.empty() ? "" : std::string(kUsersUnknown);
}

void AccessControl::Log(const Session& session, Denial::Reason reason, std::string_view object,
                        std::string_view user, Now now) {
  const bool is_multi = session.transaction.is_open || session.exec.is_running;
  const auto caller = clients_.all().find(session.caller);
  log_.Add(
      {.reason = reason,
       .context = session.is_script() ? "lua"
                  : is_multi          ? "multi"
                                      : "toplevel",
       .object = std::string(object.substr(0, AclLog::kMostBytes)),
       .user = std::string(user.substr(0, AclLog::kMostBytes)),
       .client = DescribeClient(caller == clients_.all().end() ? session : *caller->second, now),
       .at_us = now.monotonic_us},
      config_.acllog_max_len);
}

// The oldest go first. So idle strangers cannot keep out a client that knows its password.
void AccessControl::Inspect(Now now) {
  // A peer that does not know the users either tells nothing.
  if (!knows_users() && !awaited_.empty() && now.monotonic_us >= awaits_until_us_) {
    awaited_.clear();
    clients_.WakeAt(now.monotonic_us);
  }
  int strangers = 0;
  for (const auto& [id, session] : clients_.all() | std::views::reverse) {
    if (!session->socket.shakes_hands && !session->must_authenticate())
      session->is_stranger = false;
    const int64_t seconds =
        (now.monotonic_us - session->connected_at.monotonic_us) / cluster::kSecondUs;
    if (!session->is_stranger || session->Is<Postponed>() || seconds < 1) continue;
    if (config_.auth_timeout > 0 && seconds >= config_.auth_timeout) {
      clients_.Close(*session, "it has not authenticated within auth-timeout", false);
    } else if (++strangers > config_.max_unauthenticated_clients) {
      clients_.Close(*session, "there are more than max-unauthenticated-clients", false);
    }
  }
}

// ---- changes

void AccessControl::Adopt(const std::string& name, std::optional<User> user) {
  if (!user && name == kDefaultUser) user = own_default_;
  const User* const before = &UserNamed(name);
  if (user) users_.insert_or_assign(name, *user);
  if (before == &nobody_) return;
  for (const auto& [id, session] : clients_.all()) {
    if (session->user != before) continue;
    if (!user) session->user = &nobody_;
    if (before == default_ && default_->IsOpen()) session->authenticated = true;
    if (!user || HasLostRight(*session))
      clients_.Close(*session, "its user was deleted, or lost a right",
                     session->replies.holds_pushes());
  }
  if (!user) users_.erase(name);
}

void AccessControl::Set(const User& user, Now now) {
  if (register_) Announce(register_->Set(user, now.unix_ms()));
  Adopt(user.name(), user);
}

void AccessControl::Delete(const std::string& name, Now now) {
  if (register_) Announce(register_->Delete(name, now.unix_ms()));
  Adopt(name, std::nullopt);
}

void AccessControl::Load(Users in_file, Now now) {
  own_default_ = DefaultOfRequirepass();
  for (const auto& [name, user] : Users(users_)) {
    if (!in_file.contains(name)) Delete(name, now);
  }
  for (const auto& [name, user] : in_file) Set(user, now);
  NoteFiles(std::move(in_file));
}

void AccessControl::TakeRequirepass(Now now) {
  User user = *default_;
  for (User* const each : {&user, &own_default_})
    each->Require(config_.requirepass, config_.requirepass_also);
  register_ && register_->Find(kDefaultUser) ? Set(user, now) : Adopt(user.name(), user);
}

Users AccessControl::ForFiles() const {
  Users users = users_;
  if (default_->Rules() == DefaultOfRequirepass().Rules()) users.erase(default_->name());
  return users;
}

void AccessControl::NoteFiles(Users in_files) {
  in_files.emplace(kDefaultUser, DefaultOfRequirepass());
  in_files_ = std::move(in_files);
  if (register_) register_->NoteFiles(in_files_);
}

// ---- other members

void AccessControl::Tell(cluster::NodeId peer, std::string_view records) {
  member_.node().peers().SendAnyway(peer, cluster::TellUsers{records});
}

void AccessControl::Announce(std::string_view records, cluster::NodeId but) {
  replica_.SyncNextCommit();
  for (const auto& [peer, since] : member_.links()) {
    if (peer != but) Tell(peer, records);
  }
}

// The users of one cluster must not get into another one: a stranger may have made them while this
// node took itself for the first one.
void AccessControl::FollowCluster(Now now) {
  const MembershipDriver* const driver = member_.driver();
  if (driver == nullptr) {
    if (member_.options().members.size() == 1) NoteKnown(now);
    return;
  }
  const cluster::AgreedTopology& agreed = driver->membership().agreed();
  const uint64_t id = agreed.has_record() ? agreed.known().topology.cluster_id : 0;
  const uint64_t before = std::exchange(cluster_id_, id);
  if (knows_users() && (id == 0 || (before != 0 && before != id))) {
    std::vector<std::string> names = register_->Names();
    register_->Forget(in_files_);
    was_told_ = false;
    std::ranges::copy(register_->Names(), std::back_inserter(names));
    for (const std::string& name : names) Adopt(name, register_->Find(name));
  }
  if (agreed.IsSingle()) NoteKnown(now);
}

void AccessControl::NoteKnown(Now now) {
  if (knows_users()) return;
  register_->NoteKnown();
  clients_.WakeAt(now.monotonic_us);
  const std::string records = register_->Encode(register_->Names());
  for (const auto& [peer, since] : member_.links()) Tell(peer, records);
}

// A fixed list has no member that creates the cluster, so its new members tell each other too.
void AccessControl::PeerUp(cluster::NodeId peer, Now now) {
  constexpr int64_t kTellsWithinUs = 2'000'000;
  FollowCluster(now);
  if (knows_users() || member_.driver() == nullptr)
    Tell(peer, register_->Encode(register_->Names()));
  if (!was_told_) awaited_.insert(peer);
  awaits_until_us_ = now.monotonic_us + kTellsWithinUs;
}

void AccessControl::PeerDown(cluster::NodeId peer, Now now) {
  if (!awaited_.empty()) clients_.WakeAt(now.monotonic_us);
  awaited_.erase(peer);
}

// News are forwarded, since their origin may not reach all members.
void AccessControl::On(cluster::NodeId peer, const cluster::TellUsers& told, Now now) {
  if (!awaited_.empty()) clients_.WakeAt(now.monotonic_us);
  const bool is_first = !std::exchange(was_told_, true);
  awaited_.clear();
  const std::vector<std::string> changed = register_->Merge(told.records);
  NoteKnown(now);
  if (changed.empty()) return;
  Announce(register_->Encode(changed), peer);
  for (const std::string& name : changed) Adopt(name, register_->Find(name));
  // These clients were let in by rules that the cluster had replaced before this node started.
  for (const auto& [id, session] : clients_.all()) {
    const bool is_outdated = is_first && session->authenticated && !session->user->IsOpen() &&
                             std::ranges::count(changed, session->user->name()) > 0;
    if (is_outdated) clients_.Close(*session, "it has to authenticate again", false);
  }
}

void AccessControl::BeforeCommit(Now now) {
  if (!register_) return;
  FollowCluster(now);
  register_->Stage();
}

void AccessControl::AfterCommit(const storage::Error* failure, Now /*now*/) {
  if (register_ && failure == nullptr) register_->Committed();
}

}  // namespace cartwheel::server
