// The users of a cluster as one member stores them, and what this member last saw in its own files.
// Only a line that has changed since then changes the cluster. So a restart does not bring back a
// user that was deleted.
//
//   "user:" name    a UserRecord, u32 checksum seeded with the key
//   "filed users"   one UserRecord for each user in the files, and the same checksum. It is empty
//   until the member *knows* the cluster's users.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/acl/user.h"
#include "server/acl/user_record.h"
#include "server/text/replicated_register.h"
#include "storage/engine.h"

namespace cartwheel::server {

class ClusterUsers {
 public:
  // Reads what is stored. A user whose record is damaged is off until another member tells of it.
  ClusterUsers(storage::Engine& engine, cluster::NodeId self);

  // Returns nullopt if the cluster has no such user.
  std::optional<User> Find(std::string_view name) const;
  std::vector<std::string> Names() const;

  // These two return the record for the other members.
  std::string Set(const User& user, int64_t now_ms);
  std::string Delete(const std::string& name, int64_t now_ms);
  // Returns the names of the users that have changed.
  std::vector<std::string> Merge(std::string_view records);
  std::string Encode(const std::vector<std::string>& names) const;

  // At the start. The default user is left to the caller; returns whether its lines have changed.
  bool TakeFiles(const Users& users, int64_t now_ms);
  void NoteFiles(const Users& users);

  // False at a member that is new or has lost its disk, until NoteKnown.
  bool are_known() const { return are_known_; }
  // Whether the store had no word on that at the start. The first release stored none.
  bool is_blank() const { return is_blank_; }
  void NoteKnown() { are_known_ = true; }
  // Makes this member a new one, whose files have these users.
  void Forget(const Users& in_files);

  // Changes hold at once, and are stored with the next commit that succeeds.
  void Stage();
  void Committed();

 private:
  std::string Change(const std::string& name, std::vector<std::string> rules, int64_t now_ms);

  storage::Engine& engine_;
  cluster::NodeId self_;
  ReplicatedRegister<UserRecord> records_;
  std::optional<std::string> unstored_filed_;
  const bool is_blank_;
  bool are_known_;
  bool is_awaiting_stored_ = false;
  std::vector<std::string> forgotten_keys_;  // that are still stored
};

}  // namespace cartwheel::server
