#include "server/acl/cluster_users.h"

#include <utility>

#include "cluster/record/record_checksum.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kUserPrefix = "user:";
constexpr std::string_view kFiledKey = "filed users";

std::string WithChecksum(std::string_view key, std::string bytes) {
  cluster::ByteWriter(bytes).Little<cluster::kChecksumBytes>(cluster::RecordChecksum(key, bytes));
  return bytes;
}

// Returns "" if it is damaged.
std::string_view WithoutChecksum(std::string_view key, std::string_view value) {
  const std::string_view bytes = value.substr(0, value.size() - cluster::kChecksumBytes);
  return WithChecksum(key, std::string(bytes)) == value ? bytes : "";
}

}  // namespace

ClusterUsers::ClusterUsers(storage::Engine& engine, cluster::NodeId self)
    : engine_(engine),
      self_(self),
      is_blank_(!engine.Get(storage::Keyspace::kMeta, kFiledKey)),
      are_known_(!engine.Get(storage::Keyspace::kMeta, kFiledKey).value_or("").empty()) {
  records_.Load(engine_, kUserPrefix, [](const std::string& name, std::string_view value) {
    cluster::ByteReader in(WithoutChecksum(std::string(kUserPrefix) + name, value));
    if (auto record = UserRecord::Take(in)) return *std::move(record);
    LogWarning("the user '" + name + "' is damaged, and off until another node tells of it");
    return UserRecord{.name = name, .rules = {"off"}};
  });
}

std::optional<User> ClusterUsers::Find(std::string_view name) const {
  const UserRecord* const record = records_.Find(name);
  if (record == nullptr || record->rules.empty()) return std::nullopt;
  User user(name);
  const std::vector<std::string_view> rules(record->rules.begin(), record->rules.end());
  if (const auto applied = user.Apply(rules); !applied)
    LogWarning("the user '" + user.name() +
               "' is off until this node is upgraded: " + applied.error());
  return user;
}

std::vector<std::string> ClusterUsers::Names() const {
  std::vector<std::string> names;
  names.reserve(records_.all().size());
  for (const auto& [name, record] : records_.all()) names.push_back(name);
  return names;
}

std::string ClusterUsers::Change(const std::string& name, std::vector<std::string> rules,
                                 int64_t now_ms) {
  const UserRecord* const known = records_.Find(name);
  UserRecord record = known != nullptr ? *known : UserRecord{.name = name};
  record.Change(std::move(rules), self_, now_ms);
  records_.Put(std::move(record));
  return Encode({name});
}

std::string ClusterUsers::Set(const User& user, int64_t now_ms) {
  return Change(user.name(), user.Rules(), now_ms);
}

std::string ClusterUsers::Delete(const std::string& name, int64_t now_ms) {
  return Change(name, {}, now_ms);
}

std::vector<std::string> ClusterUsers::Merge(std::string_view records) {
  std::vector<std::string> changed;
  cluster::ByteReader in(records);
  while (const auto told = UserRecord::Take(in)) {
    if (records_.Merge(*told)) changed.push_back(told->name);
  }
  return changed;
}

std::string ClusterUsers::Encode(const std::vector<std::string>& names) const {
  std::string bytes;
  for (const std::string& name : names) records_.all().at(name).EncodeTo(bytes);
  return bytes;
}

// A new node, or one that lost its disk, cannot know how old its files are. Their users give way to
// all that the cluster knows.
bool ClusterUsers::TakeFiles(const Users& users, int64_t now_ms) {
  std::map<std::string, std::vector<std::string>> before;
  cluster::ByteReader in(
      WithoutChecksum(kFiledKey, engine_.Get(storage::Keyspace::kMeta, kFiledKey).value_or("")));
  while (const auto record = UserRecord::Take(in)) before[record->name] = record->rules;
  const bool is_new = before.empty();
  bool default_has_changed = false;
  for (const auto& [name, user] : users) {
    if (before[name] == user.Rules()) continue;
    if (name == kDefaultUser) {
      default_has_changed = !is_new;
    } else if (is_new) {
      records_.Merge({.name = name, .rules = user.Rules()});
    } else {
      Set(user, now_ms);
    }
  }
  for (const auto& [name, rules] : before) {
    if (!users.contains(name)) Delete(name, now_ms);
  }
  NoteFiles(users);
  return default_has_changed;
}

void ClusterUsers::Forget(const Users& in_files) {
  for (const std::string& name : Names())
    forgotten_keys_.push_back(std::string(kUserPrefix) + name);
  records_ = {};
  are_known_ = is_awaiting_stored_ = false;
  for (const auto& [name, user] : in_files) {
    if (name != kDefaultUser) records_.Merge({.name = name, .rules = user.Rules()});
  }
  NoteFiles(in_files);
}

void ClusterUsers::NoteFiles(const Users& users) {
  std::string bytes;
  for (const auto& [name, user] : users)
    UserRecord{.name = name, .rules = user.Rules()}.EncodeTo(bytes);
  unstored_filed_.reset();
  if (!are_known_ ||
      engine_.Get(storage::Keyspace::kMeta, kFiledKey) != WithChecksum(kFiledKey, bytes))
    unstored_filed_ = std::move(bytes);
}

// A full disk must not keep a user from being deleted.
void ClusterUsers::Stage() {
  const auto put = [this](std::string_view key, const std::string& bytes) {
    engine_.PutRemains(storage::Keyspace::kMeta, key, WithChecksum(key, bytes));
  };
  for (const std::string& key : forgotten_keys_) engine_.Delete(storage::Keyspace::kMeta, key);
  if (!are_known_ && !is_awaiting_stored_)
    engine_.PutRemains(storage::Keyspace::kMeta, kFiledKey, "");
  if (unstored_filed_ && are_known_) put(kFiledKey, *unstored_filed_);
  records_.Stage(kUserPrefix, [&](const std::string& key, const UserRecord& record) {
    put(key, Encode({record.name}));
  });
}

void ClusterUsers::Committed() {
  records_.MarkStored();
  forgotten_keys_.clear();
  is_awaiting_stored_ = !are_known_;
  if (are_known_) unstored_filed_.reset();
}

}  // namespace cartwheel::server
