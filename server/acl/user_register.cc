#include "server/acl/user_register.h"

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

UserRegister::UserRegister(storage::Engine& engine, cluster::NodeId self)
    : engine_(engine), self_(self) {
  const auto cursor = engine_.NewCursor(storage::Keyspace::kMeta);
  for (cursor->Seek(kUserPrefix); cursor->Valid() && cursor->key().starts_with(kUserPrefix);
       cursor->Next()) {
    const std::string name(cursor->key().substr(kUserPrefix.size()));
    cluster::ByteReader in(WithoutChecksum(cursor->key(), cursor->value()));
    const auto record = UserRecord::Take(in);
    if (!record)
      LogWarning("the user '" + name + "' is damaged, and off until another node tells of it");
    records_[name] = record.value_or(UserRecord{.name = name, .rules = {"off"}});
  }
}

std::optional<User> UserRegister::Find(std::string_view name) const {
  const auto found = records_.find(name);
  if (found == records_.end() || found->second.rules.empty()) return std::nullopt;
  User user(name);
  const std::vector<std::string_view> rules(found->second.rules.begin(), found->second.rules.end());
  if (const auto applied = user.Apply(rules); !applied)
    LogWarning("the user '" + user.name() +
               "' is off until this node is upgraded: " + applied.error());
  return user;
}

std::vector<std::string> UserRegister::Names() const {
  std::vector<std::string> names;
  names.reserve(records_.size());
  for (const auto& [name, record] : records_) names.push_back(name);
  return names;
}

UserRecord& UserRegister::At(const std::string& name) {
  return records_.try_emplace(name, UserRecord{.name = name}).first->second;
}

std::string UserRegister::Store(const UserRecord& record) {
  return unstored_[std::string(kUserPrefix) + record.name] = Encode({record.name});
}

std::string UserRegister::Set(const User& user, int64_t now_ms) {
  At(user.name()).Change(user.Rules(), self_, now_ms);
  return Store(At(user.name()));
}

std::string UserRegister::Delete(const std::string& name, int64_t now_ms) {
  At(name).Change({}, self_, now_ms);
  return Store(At(name));
}

std::vector<std::string> UserRegister::Merge(std::string_view records) {
  std::vector<std::string> changed;
  cluster::ByteReader in(records);
  while (const auto told = UserRecord::Take(in)) {
    UserRecord& record = At(told->name);
    const UserRecord before = record;
    record.Merge(*told);
    if (record == before) continue;
    Store(record);
    changed.push_back(record.name);
  }
  return changed;
}

std::string UserRegister::Encode(const std::vector<std::string>& names) const {
  std::string bytes;
  for (const std::string& name : names) records_.at(name).EncodeTo(bytes);
  return bytes;
}

// A new node, or one that lost its disk, cannot know how old its files are. Their users give way to
// all that the cluster knows.
bool UserRegister::TakeFiles(const Users& users, int64_t now_ms) {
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
      At(name).Merge({.name = name, .rules = user.Rules()});
      Store(At(name));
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

void UserRegister::NoteFiles(const Users& users) {
  std::string bytes;
  for (const auto& [name, user] : users)
    UserRecord{.name = name, .rules = user.Rules()}.EncodeTo(bytes);
  unstored_.erase(std::string(kFiledKey));
  if (engine_.Get(storage::Keyspace::kMeta, kFiledKey) != WithChecksum(kFiledKey, bytes))
    unstored_[std::string(kFiledKey)] = std::move(bytes);
}

// A full disk must not keep a user from being deleted.
void UserRegister::Stage() {
  for (const auto& [key, bytes] : unstored_)
    engine_.PutRemains(storage::Keyspace::kMeta, key, WithChecksum(key, bytes));
}

}  // namespace cartwheel::server
