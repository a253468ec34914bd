// The users that hold on this node, and what becomes of connections when they change
// (docs/security.md).
//
// A node alone has the users of its files, as Redis has. A member has those of its cluster.
// A member that is new or has lost its disk serves only probes, until another member has told it
// the users, or it has created the cluster. The default user is each member's own, from its files
// and requirepass, until a client changes it.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/wire/client_news.h"
#include "server/acl/acl_log.h"
#include "server/acl/cluster_users.h"
#include "server/client/clients.h"
#include "server/invoke/turn_part.h"
#include "server/peers/member.h"

namespace cartwheel::server {

class AccessControl final : public TurnPart {
 public:
  // Where a command runs. Redis words its refusal differently in each.
  enum class Place : uint8_t { kRequest, kExec, kScript };

  // All references outlive it.
  AccessControl(const Config& config, cluster::Replica& replica, Member& member, Clients& clients,
                Users in_files, Now now);

  const Users& users() const { return users_; }
  // Returns a user that may do nothing if there is none. Valid until that user is deleted.
  const User& UserNamed(std::string_view name) const;
  const User& default_user() const { return *default_; }
  AclLog& log() { return log_; }

  // Logs a new session in as the default user. Returns the error if it is refused, or "".
  std::string_view Admit(Session& session) const;
  // The session is the default user's, as a new one is.
  void LogOut(Session& session) const;
  bool LogIn(Session& session, std::string_view name, std::string_view password, Now now);
  // Returns the error, which is logged, or "" if the session may run the command.
  std::string WhyDenied(const Session& session, const Command& command, Args args, Place place,
                        Now now);
  // Closes clients that take too long to authenticate, or are too many.
  void Inspect(Now now) override;

  void Set(const User& user, Now now);
  void Delete(const std::string& name, Now now);
  void Load(Users in_file, Now now);
  void TakeRequirepass(Now now);
  // What a file has to hold. That includes the default user unless requirepass says all about it.
  Users ForFiles() const;
  void NoteFiles(Users in_files);

  void PeerUp(cluster::NodeId peer, Now now) override;
  void PeerDown(cluster::NodeId peer, Now now) override;
  void On(cluster::NodeId peer, const cluster::TellUsers& told, Now now);
  bool knows_users() const { return !register_ || register_->are_known(); }
  // Only while the users are not known. Returns the error, or "" if the command may run or wait.
  std::string WhyClosed(const Session& session, const Command& command) const;
  // Whether the command waits for a peer that is about to tell this node the users.
  bool Postpones(const Session& session, const Command& command) const {
    return (!awaited_.empty() || !knows_users()) && NeedsUsers(session, command);
  }
  void BeforeCommit(Now now) override;
  void AfterCommit(const storage::Error* failure, Now now) override;

 private:
  User DefaultOfRequirepass() const;
  bool NeedsUsers(const Session& session, const Command& command) const;
  void FollowCluster(Now now);
  void NoteKnown(Now now);
  void Adopt(const std::string& name, std::optional<User> user);
  void Tell(cluster::NodeId peer, std::string_view records);
  void Announce(std::string_view records, cluster::NodeId but = cluster::kNoNode);
  void Log(const Session& session, Denial::Reason reason, std::string_view object,
           std::string_view user, Now now);

  const Config& config_;
  cluster::Replica& replica_;
  Member& member_;
  Clients& clients_;
  std::optional<ClusterUsers> register_;  // of a member
  const User nobody_{""};
  User own_default_;
  Users users_;
  const User* default_ = nullptr;  // among them
  AclLog log_;
  Users in_files_;
  uint64_t cluster_id_ = 0;  // whose users these are, where members come and go
  bool was_told_ = false;
  std::set<cluster::NodeId> awaited_;
  int64_t awaits_until_us_ = 0;  // while the users are not known
};

}  // namespace cartwheel::server
