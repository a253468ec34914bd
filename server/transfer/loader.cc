#include "server/transfer/loader.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "server/ops/dumped_stream.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/redis_dump.h"
#include "server/text/log.h"
#include "server/text/text.h"
#include "server/transfer/source_slots.h"

namespace cartwheel::server {
namespace {

constexpr size_t kLongestImported = 512UL << 20;
// Longer than any import. The keys of one that fails still expire.
constexpr int64_t kPutOffMs = int64_t{7} * 86'400'000;

bool MayHaveExpiringFields(RdbObject object) {
  return object >= RdbObject::kHashExpiringInValkey && object <= RdbObject::kHashExpiringListpack;
}

bool IsNamed(std::string_view word, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(
      names, [word](std::string_view name) { return EqualsIgnoreCase(word, name); });
}

WriteQueue::Write::Grouping GroupingOf(const Command& command, size_t keys) {
  using enum WriteQueue::Write::Grouping;
  if (command.keys.by_patterns) return kClosesAll;
  if (keys != 1) return kNever;
  if ((command.acl & (kAclHash | kAclSet | kAclSortedSet | kAclList | kAclGeo | kAclStream)) != 0)
    return kOpens;
  return command.HasTrait(kSetsExpiry | kDropsExpiry) ? kJoins : kNever;
}

std::vector<std::string> CommandThatAdds(const std::string& key,
                                         const cluster::ElementsChange& items) {
  using enum cluster::Type;
  const cluster::Type type = items.type;
  std::vector<std::string> args = {type == kList   ? "rpush"
                                   : type == kSet  ? "sadd"
                                   : type == kHash ? "hset"
                                                   : "zadd",
                                   key};
  for (const auto& put : items.puts) {
    if (type == kSortedSet) args.push_back(fmt::format("{}", cluster::ScoreOf(put.order)));
    if (type != kList) args.emplace_back(put.name);
    if (type == kList || type == kHash) args.emplace_back(put.value);
  }
  return args;
}

// Returns why the command of one primary of a Redis Cluster cannot run here, or "".
std::string WhyNotAmongPrimaries(Args args) {
  if (IsNamed(args[0], {"restore-asking"})) return std::string(kSlotsMove);
  const bool deletes_functions =
      IsNamed(args[0], {"function"}) && args.size() > 1 && IsNamed(args[1], {"flush", "delete"});
  if (!deletes_functions && !IsNamed(args[0], {"flushall", "flushdb"})) return "";
  return "the source ran " + ToLower(args[0]) + (deletes_functions ? " " + ToLower(args[1]) : "") +
         ", which would also delete what the other primaries of its cluster hold";
}

}  // namespace

Loader::Loader(Source source, int databases)
    : source_(source),
      databases_(static_cast<uint64_t>(databases)),
      queue_(source == Source::kLive) {
  for (int i = 0; i < databases; ++i)
    queue_.Add({Write::Kind::kSize, static_cast<cluster::Database>(i)}, {"dbsize"});
}

bool Loader::HasDatabase(uint64_t database) {
  if (database >= databases_)
    queue_.Fail(fmt::format("the source uses database {}, and this server has 0 to {}", database,
                            databases_ - 1));
  return database < databases_;
}

// ---- values

void Loader::Put(const RdbPiece& piece, int64_t now_ms, bool again) {
  if (!HasDatabase(piece.database)) return;
  StoredKey key(static_cast<cluster::Database>(piece.database), piece.key);
  if (piece.is_first && !again) ++counts_.keys;
  if (!piece.shape.foreign.empty()) return LeaveOutKey(piece, key, again);
  if (piece.items == 0 && !IsStream(piece.object))
    return;  // Redis passes over an empty collection too
  const std::string expiry = piece.expire_at ? NoteExpiry(key, *piece.expire_at, now_ms) : "0";
  const bool notes_fields = source_ != Source::kSnapshot && MayHaveExpiringFields(piece.object);
  if (piece.is_first) field_expiries_.erase(key);
  if (piece.is_first && piece.is_last && !notes_fields)
    return PutWhole(piece, std::move(key), expiry);
  if (piece.is_first) Delete(key);
  PutItems(piece, key, now_ms);
  if (piece.is_last && piece.expire_at)
    queue_.Add({Write::Kind::kChange, key.first, {key}}, {"pexpireat", piece.key, expiry});
}

// SET needs no read in a cluster, as RESTORE does.
void Loader::PutWhole(const RdbPiece& piece, StoredKey key, const std::string& expiry) {
  Write write{Write::Kind::kValue, key.first};
  write.keys.push_back(std::move(key));
  if (piece.object != RdbObject::kString)
    return queue_.Add(std::move(write),
                      {"restore", piece.key, expiry, piece.Payload(), "replace", "absttl"});
  RdbReader in(piece.bytes);
  const std::string value = in.String(kLongestImported);
  if (!in.ok())
    return queue_.Fail(NameOfKey(piece.database, piece.key) + " is damaged or too long");
  const std::string_view args[] = {"set", piece.key, value, "pxat", expiry};
  queue_.Add(std::move(write), Args(args).first(piece.expire_at ? 5 : 3));
}

void Loader::PutItems(const RdbPiece& piece, const StoredKey& key, int64_t now_ms) {
  if (IsStream(piece.object))
    return queue_.Add({Write::Kind::kChange, key.first, {key}},
                      {"dyn.extend", piece.key, piece.Payload()});
  const auto items = DecodeRedisDump(piece.Payload(), kLongestImported);
  if (!items) return queue_.Fail(NameOfKey(piece.database, piece.key) + ": " + items.error());
  const auto words = CommandThatAdds(piece.key, std::get<cluster::ElementsChange>(*items));
  queue_.Add({Write::Kind::kChange, key.first, {key}},
             std::vector<std::string_view>(words.begin(), words.end()));
  for (const auto& put : std::get<cluster::ElementsChange>(*items).puts) {
    if (put.expire_at == cluster::kNoExpiry) continue;
    queue_.Add(
        {.database = key.first, .keys = {key}, .grouping = Write::Grouping::kOpens},
        {"hpexpireat", piece.key, NoteFieldExpiry(key, {&put.name, 1}, put.expire_at, now_ms),
         "fields", "1", put.name});
  }
}

void Loader::Delete(const StoredKey& key) {
  queue_.Add({Write::Kind::kChange, key.first, {key}}, {"del", key.second});
}

void Loader::LoadFunction(std::string_view code) {
  queue_.Add({Write::Kind::kValue}, {"function", "load", "replace", code});
}

// ---- what does not exist here

void Loader::LeaveOutKey(const RdbPiece& piece, const StoredKey& key, bool again) {
  if (!piece.is_first) return;
  if (again) Delete(key);
  if (source_ != Source::kSnapshot &&
      std::exchange(expiries_.try_emplace(key, 1).first->second, 0) == 0)
    return;  // counted before
  CountLeftOut("keys_" + std::string(piece.shape.foreign), NameOfKey(key.first, key.second));
}

// The key of such a command is taken to be its first argument.
void Loader::LeaveOutCommand(Args args) {
  constexpr size_t kLongestName = 32;
  std::string name(args[0].substr(0, kLongestName));
  const bool is_of_module = name.contains('.');
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  const StoredKey key(database_, args.size() > 1 ? args[1] : "");
  CountLeftOut("commands_" + name, "on " + NameOfKey(key.first, key.second));
  if (is_of_module || source_ != Source::kLive) return;
  queue_.Add({.database = database_, .keys = {key}, .good_until_ms = 0}, {"ping"});
}

void Loader::CountLeftOut(std::string what, const std::string& first) {
  constexpr size_t kMostKinds = 64;
  if (counts_.left_out.size() >= kMostKinds && !counts_.left_out.contains(what)) what = "others";
  if (++counts_.left_out[what] == 1)
    LogWarning("the import leaves out " + what + "; the first is " + first);
}

// ---- commands

void Loader::BeginStream(uint64_t database) {
  if (source_ == Source::kLive && HasDatabase(database))
    database_ = static_cast<cluster::Database>(database);
}

void Loader::Run(Args args, int64_t now_ms) {
  if (std::string why = has_other_sources_ ? WhyNotAmongPrimaries(args) : ""; !why.empty())
    return queue_.Fail(std::move(why));
  if (RunWithoutKeys(args)) return;
  ++counts_.commands;
  for (ReplayedCommand& replayed : ToReplay(args, now_ms)) RunOnKeys(replayed, now_ms);
}

// Returns false if the command is none of these.
bool Loader::RunWithoutKeys(Args args) {
  const std::string_view name = args[0];
  const std::string_view second = args.size() > 1 ? args[1] : "";
  const bool is_function = IsNamed(name, {"function"});
  if (IsNamed(name, {"select"})) {
    const auto database = static_cast<uint64_t>(ParseInteger(second).value_or(-1));
    if (HasDatabase(database)) database_ = static_cast<cluster::Database>(database);
  } else if (IsNamed(name, {"flushall", "flushdb"}) && queue_.found_keys()) {
    queue_.Fail("the source ran " + ToLower(name) +
                ", which would delete keys that were here before the import");
  } else if (is_function && IsNamed(second, {"load"})) {
    LoadFunction(args.back());
  } else if (is_function || IsNamed(name, {"flushall", "flushdb"})) {
    queue_.Add({Write::Kind::kSetting, database_}, args);
  } else if (IsNamed(name, {"swapdb", "eval", "evalsha"})) {
    queue_.Fail("the source passed on " + ToLower(name) +
                ", which an import cannot follow; import a new snapshot");
  } else {
    return IsNamed(name, {"ping", "multi", "exec", "replconf", "publish", "spublish", "script"});
  }
  return true;
}

void Loader::RunOnKeys(ReplayedCommand& replayed, int64_t now_ms) {
  std::vector<std::string_view> args(replayed.args.begin(), replayed.args.end());
  const Command* const command = FindByArgs(args);
  if (command == nullptr || command->parse == nullptr ||
      (command->flags & (kWrite | kBlocking)) != kWrite || !ArityMatches(*command, args.size()))
    return LeaveOutCommand(args);
  Write write = WriteOf(*command, args);
  write.replaces = replayed.replaces;
  write.grouping = GroupingOf(*command, write.keys.size());
  // A file cannot be asked again, so a key that was left out stays out.
  if (source_ != Source::kLive && write.good_until_ms == 0 && !write.replaces)
    return LeaveOutCommand(args);
  if (command->keys.by_patterns) write.good_until_ms = 0;  // it reads keys that it does not name
  FollowFieldExpiries(*command, replayed, write, now_ms);
  args.assign(replayed.args.begin(), replayed.args.end());
  FollowExpiry(*command, write);
  if (const size_t at = replayed.expiry_index; at != 0) {
    replayed.args[at] = NoteExpiry(write.keys[0], *ParseInteger(args[at]), now_ms);
    args[at] = replayed.args[at];
  }
  queue_.Add(std::move(write), args);
}

Loader::Write Loader::WriteOf(const Command& command, Args args) {
  Write write{.database = database_};
  std::vector<size_t> indexes;
  KeyIndexesOf(command, args, indexes);
  OperationRequest request;
  for (const size_t index : indexes) request.keys.push_back({database_, args[index]});
  // The parsers of MOVE and COPY know the database of the destination.
  if (command.HasTrait(kMovesKey | kCopiesKey))
    std::ignore = command.parse(args, {.databases = static_cast<int>(databases_)}, request);
  for (const cluster::KeyRef& ref : request.keys) write.keys.emplace_back(ref.database, ref.key);
  for (const StoredKey& key : write.keys) {
    if (const auto found = expiries_.find(key); found != expiries_.end())
      write.good_until_ms = std::min(write.good_until_ms, found->second);
  }
  return write;
}

// ---- expiries

// Returns the expiry that the key gets here.
std::string Loader::NoteExpiry(const StoredKey& key, int64_t at_ms, int64_t now_ms) {
  at_ms = std::max<int64_t>(at_ms, 1);
  if (source_ == Source::kSnapshot) return std::to_string(at_ms);
  expiries_[key] = at_ms;
  return std::to_string(source_ == Source::kHistory ? std::max(at_ms, now_ms + kPutOffMs) : at_ms);
}

void Loader::FollowExpiry(const Command& command, const Write& write) {
  if (write.replaces || command.HasTrait(kDropsExpiry)) {
    for (const StoredKey& key : write.keys) expiries_.erase(key);
  } else if (command.HasTrait(kMovesKey | kCopiesKey) && write.keys.size() == 2) {
    const auto found = expiries_.find(write.keys[0]);
    if (found == expiries_.end()) return;
    const int64_t at_ms = found->second;
    if (command.HasTrait(kMovesKey)) expiries_.erase(found);
    expiries_[write.keys[1]] = at_ms;
  }
}

// Returns the expiry that the fields get here.
std::string Loader::NoteFieldExpiry(const StoredKey& key, Args fields, int64_t at_ms,
                                    int64_t now_ms) {
  at_ms = std::min(at_ms, kMaxFieldExpireAt);
  for (size_t i = 0; source_ != Source::kSnapshot && i < fields.size(); ++i)
    field_expiries_[key].insert_or_assign(std::string(fields[i]), at_ms);
  return std::to_string(source_ == Source::kHistory ? std::max(at_ms, now_ms + kPutOffMs) : at_ms);
}

// A command that names a field after its expiry is too late, like one that names such a key.
void Loader::FollowFieldExpiries(const Command& command, ReplayedCommand& replayed, Write& write,
                                 int64_t now_ms) {
  if (write.keys.empty()) return;
  const StoredKey& key = write.keys[0];
  if (const auto found = field_expiries_.find(key); found != field_expiries_.end()) {
    for (const std::string& name : std::span(replayed.args).subspan(2)) {
      const auto field = found->second.find(name);
      if (field == found->second.end() || source_ != Source::kLive) continue;
      write.good_until_ms = std::min(write.good_until_ms, field->second);
      if (field->second < now_ms) found->second.erase(field);
    }
    if (command.HasTrait(kMovesKey | kCopiesKey) && write.keys.size() == 2)
      field_expiries_[write.keys[1]] = found->second;
    if (write.replaces || found->second.empty()) field_expiries_.erase(found);
  }
  if (replayed.field_expiry_index == 0) return;
  std::string& time = replayed.args[replayed.field_expiry_index];
  time = NoteFieldExpiry(
      key, std::vector<std::string_view>(replayed.fields.begin(), replayed.fields.end()),
      *ParseInteger(time), now_ms);
}

// XX leaves a key alone that has lost its expiry, as a list does that ran empty.
bool Loader::Finish() {
  if (!expiries_.empty()) {
    if (!queue_.is_idle()) return false;
    put_off_.assign(expiries_.begin(), expiries_.end());
    expiries_ = {};
    std::ranges::sort(put_off_);
  }
  for (; !put_off_.empty() && queue_.has_room(); put_off_.pop_back()) {
    const auto& [key, at_ms] = put_off_.back();
    if (at_ms != 0)
      queue_.Add({Write::Kind::kValue, key.first, {key}},
                 {"pexpireat", key.second, std::to_string(at_ms), "xx"});
  }
  if (source_ != Source::kHistory) field_expiries_.clear();
  for (; put_off_.empty() && !field_expiries_.empty() && queue_.has_room();
       field_expiries_.erase(field_expiries_.begin())) {
    const auto& [key, fields] = *field_expiries_.begin();
    for (const auto& [name, at_ms] : fields) {
      queue_.Add({.database = key.first,
                  .keys = {key},
                  .grouping = Write::Grouping::kOpens,
                  .may_find_other_type = true},
                 {"hpexpireat", key.second, std::to_string(at_ms), "xx", "fields", "1", name});
    }
  }
  return put_off_.empty() && field_expiries_.empty() && queue_.is_idle();
}

}  // namespace cartwheel::server
