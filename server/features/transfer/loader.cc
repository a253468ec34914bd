#include "server/features/transfer/loader.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "cluster/record/store_key.h"
#include "cluster/replica/large_collection_cache.h"
#include "server/ops/dumped_stream.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/redis_dump.h"
#include "server/text/text.h"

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

// A SET does not replace the writes that a new coordinator has missed, so an earlier INCR would be
// added to its value. MSETEX has the same options, and reads first unless the coordinator is
// current.
std::vector<std::string_view> AsSetThatReads(Args set) {
  std::vector<std::string_view> args = {"msetex", "1"};
  args.insert(args.end(), set.begin() + 1, set.end());
  return args;
}

// Returns why the command of one primary of a Redis Cluster cannot run here, or "".
std::string WhyNotAmongPrimaries(Args args) {
  if (IsNamed(args[0], {"restore-asking", "trimslots", "sflush", "cluster"}))
    return std::string(kSlotsMove);
  const bool deletes_functions =
      IsNamed(args[0], {"function"}) && args.size() > 1 && IsNamed(args[1], {"flush", "delete"});
  if (!deletes_functions && !IsNamed(args[0], {"flushall", "flushdb"})) return "";
  return "the source ran " + ToLower(args[0]) + (deletes_functions ? " " + ToLower(args[1]) : "") +
         ", which would also delete what the other primaries of its cluster hold";
}

bool IsAboutIndex(Args args) {
  const Command* const command = FindByArgs(args);
  return command != nullptr && (command->acl & kAclSearch) != 0;
}

// Returns the slots whose keys a command of a Redis Cluster deletes: TRIMSLOTS RANGES N FIRST LAST
// ..., SFLUSH FIRST LAST ..., or CLUSTER FLUSHSLOT SLOT.
SlotSet SlotsDeletedBy(Args args) {
  SlotSet slots;
  if (!IsNamed(args[0], {"cluster"})) {
    for (size_t i = IsNamed(args[0], {"sflush"}) ? 1 : 3; i + 1 < args.size(); i += 2)
      AddSlots(args[i], args[i + 1], slots);
  } else if (args.size() > 2 && IsNamed(args[1], {"flushslot"})) {
    AddSlots(args[2], args[2], slots);
  }
  return slots;
}

// The beginning of an RDB file with this key.
std::string DumpAsFile(std::string_view key, std::string_view payload) {
  constexpr uint8_t kFirstVersionOfValkey = 80;
  if (payload.size() <= kDumpFooterBytes) return "";
  const size_t end = payload.size() - kDumpFooterBytes;
  std::string file =
      static_cast<uint8_t>(payload[end]) >= kFirstVersionOfValkey ? "VALKEY080" : "REDIS0010";
  file += payload[0];
  AppendRdbString(key, file);
  return file.append(payload.substr(1, end - 1));
}

// Whether a plain RESTORE would fail, or hide the expiries of fields from the loader.
bool NeedsUnpacking(std::string_view payload) {
  if (payload.empty()) return false;
  const auto object = static_cast<RdbObject>(payload[0]);
  return MayHaveExpiringFields(object) || !ShapeOf(object, /*is_valkey=*/false).foreign.empty();
}

}  // namespace

Loader::Loader(Source source, int databases, Tally& tally)
    : source_(source),
      databases_(static_cast<uint64_t>(databases)),
      tally_(tally),
      queue_(source == Source::kLive ? WriteQueue::Doubts::kOfAllErrors
                                     : WriteQueue::Doubts::kOfPassingErrors) {
  for (int i = 0; i < databases; ++i)
    queue_.Add({Write::Kind::kSize, static_cast<cluster::Database>(i)}, {"dbsize"});
}

void Loader::SetTarget(Target target, cluster::LargeCollectionCache& large) {
  large_ = &large;
  target_ = target;
  if (target.is_cluster) queue_.UseCluster(target.owners);
}

void Loader::BeginAgain(bool only_deletes, std::set<StoredKey> wanted) {
  only_deletes_ = only_deletes;
  wanted_ = std::move(wanted);
  database_ = 0;
}

bool Loader::HasDatabase(uint64_t database) {
  if (database >= databases_) queue_.Fail(NoSuchDatabase(database, databases_));
  return database < databases_;
}

// Returns true if the key is not to be written.
bool Loader::IsTaken(const StoredKey& key) {
  if (only_deletes_) Delete(key);
  return only_deletes_ || (!wanted_.empty() && !wanted_.contains(key)) ||
         (detour_ != nullptr && detour_->Takes(key));
}

// A command that uses one key which is copied cannot be replayed on its other keys.
bool Loader::AreTaken(const Write& write) {
  const auto taken =
      std::ranges::count_if(write.keys, [this](const StoredKey& key) { return IsTaken(key); });
  if (taken == 0) return false;
  if (detour_ == nullptr || std::cmp_equal(taken, write.keys.size())) return true;
  for (const StoredKey& key : write.keys) detour_->Take(key);
  return true;
}

// ---- values

void Loader::Put(const RdbPiece& piece, int64_t now_ms) {
  if (!HasDatabase(piece.database)) return;
  StoredKey key(static_cast<cluster::Database>(piece.database), piece.key);
  if (piece.is_first) ++tally_.counts.keys;
  if (!IsTaken(key)) Store(piece, std::move(key), now_ms);
}

void Loader::PutDump(const StoredKey& key, std::string_view payload,
                     std::optional<int64_t> expire_at, int64_t now_ms) {
  using enum RdbParser::Status;
  if (payload.empty()) return Delete(key);
  const std::string file = DumpAsFile(key.second, payload);
  RdbParser parser;
  for (std::string_view rest = file;; rest.remove_prefix(parser.consumed())) {
    const auto status = parser.Parse(rest);
    if (status == kOther) continue;
    if (status != kPiece || parser.piece().key != key.second)
      return queue_.Fail("the source's DUMP of " + NameOfKey(key.first, key.second) +
                         " cannot be read");
    RdbPiece piece = parser.piece();
    piece.database = key.first;
    piece.expire_at = expire_at;
    if (piece.is_first && !piece.shape.foreign.empty()) Delete(key);
    Store(piece, key, now_ms);
    if (piece.is_last) return;
  }
}

void Loader::Store(const RdbPiece& piece, StoredKey key, int64_t now_ms) {
  if (!piece.shape.foreign.empty()) return LeaveOutKey(piece, key);
  if (piece.items == 0 && !IsStream(piece.object))
    return;  // Redis passes over an empty collection too
  const std::string expiry = piece.expire_at ? NoteExpiry(key, *piece.expire_at, now_ms) : "0";
  const bool notes_fields = has_commands() && MayHaveExpiringFields(piece.object);
  if (piece.is_first && !field_expiries_.empty()) field_expiries_.erase(key);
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
  const Args set = Args(args).first(piece.expire_at ? 5 : 3);
  if (source_ == Source::kCopies) return queue_.Add(std::move(write), AsSetThatReads(set));
  queue_.Add(std::move(write), set);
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

void Loader::LeaveOutKey(const RdbPiece& piece, const StoredKey& key) {
  if (!piece.is_first) return;
  if (has_commands()) expiries_[key] = 0;
  tally_.LeaveOutKey(piece.shape.foreign, key);
}

// The key of such a command is taken to be its first argument. A running source is asked for that
// key in the end, unless it belongs to a module.
void Loader::LeaveOutCommand(Args args) {
  constexpr size_t kLongestName = 32;
  std::string name(args[0].substr(0, kLongestName));
  const StoredKey key(database_, args.size() > 1 ? args[1] : "");
  if (source_ == Source::kLive && !name.contains('.')) {
    if (!IsTaken(key))
      queue_.Add({.database = database_, .keys = {key}, .good_until_ms = 0}, {"ping"});
    return;
  }
  std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, '_');
  tally_.LeaveOut("commands_" + name, "on " + NameOfKey(key.first, key.second));
}

// ---- commands

void Loader::BeginStream(uint64_t database) {
  if (source_ == Source::kLive && HasDatabase(database))
    database_ = static_cast<cluster::Database>(database);
}

void Loader::Run(Args args, int64_t now_ms) {
  if (std::string why = others_ == Others::kOfOtherImports ? WhyNotAmongPrimaries(args) : "";
      !why.empty())
    return queue_.Fail(std::move(why));
  if (RunWithoutKeys(args)) return;
  ++tally_.counts.commands;
  for (ReplayedCommand& replayed : ToReplay(args, now_ms)) RunOnKeys(replayed, now_ms);
}

// Returns false if the command is none of these.
bool Loader::RunWithoutKeys(Args args) {
  const std::string_view name = args[0];
  const std::string_view second = args.size() > 1 ? args[1] : "";
  if (IsNamed(name, {"select"})) {
    const auto database = static_cast<uint64_t>(ParseInteger(second).value_or(-1));
    if (HasDatabase(database)) database_ = static_cast<cluster::Database>(database);
  } else if (IsNamed(name, {"flushall", "flushdb"})) {
    Flush(args);
  } else if (IsNamed(name, {"swapdb"})) {
    SwapDatabases(args);
  } else if (IsNamed(name, {"function"})) {
    RunFunctionCommand(args);
  } else if (EqualsIgnoreCase(name.substr(0, 3), "ft.") && IsAboutIndex(args)) {
    RunIndexCommand(args);
  } else if (IsNamed(name, {"trimslots", "sflush", "cluster"}) && detour_ != nullptr) {
    detour_->LoseTrack(SlotsDeletedBy(args), /*may_have_new_keys=*/false);
  } else if (IsNamed(name, {"eval", "evalsha"})) {
    queue_.Fail("the source passed on " + ToLower(name) +
                ", which an import cannot follow; import a new snapshot");
  } else {
    return IsNamed(name, {"ping", "multi", "exec", "replconf", "publish", "spublish", "script"});
  }
  return true;
}

// Each primary of a cluster has libraries of its own, mostly the same ones. Here they are joined.
void Loader::RunFunctionCommand(Args args) {
  const std::string_view what = args.size() > 1 ? args[1] : "";
  if (only_deletes_) return;
  if (IsNamed(what, {"load"})) return LoadFunction(args.back());
  if (others_ == Others::kOfThisImport && IsNamed(what, {"flush", "delete"}))
    return tally_.LeaveOut("commands_function", "a deletion at one primary");
  const bool flushes = args.size() > 3 && IsNamed(args[3], {"flush"}) && others_ == Others::kNone;
  if (IsNamed(what, {"restore"}) && args.size() > 2)
    return queue_.Add({Write::Kind::kValue},
                      {"function", "restore", args[2], flushes ? "flush" : "replace"});
  queue_.Add({Write::Kind::kSetting, database_}, args);
}

// A file cannot be asked for its indexes, so its commands run as they are.
void Loader::RunIndexCommand(Args args) {
  if (detour_ != nullptr) return detour_->NoteIndexCommand(args);
  if (!only_deletes_) queue_.Add({Write::Kind::kValue}, args);
}

void Loader::Flush(Args args) {
  if (detour_ != nullptr) detour_->NoteIndexCommand(args);
  if (detour_ != nullptr && !detour_->ReplaysAll())
    return detour_->LoseTrack(SlotSet().set(), /*may_have_new_keys=*/false);
  if (queue_.found_keys())
    return queue_.Fail("the source ran " + ToLower(args[0]) +
                       ", which would delete keys that were here before the import");
  queue_.Add({Write::Kind::kValue, database_}, args.first(1));
}

// A file cannot be asked for its keys, so this server swaps them, as far as it can.
void Loader::SwapDatabases(Args args) {
  if (detour_ != nullptr) return detour_->LoseTrack(SlotSet().set(), /*may_have_new_keys=*/true);
  if (queue_.found_keys() || args.size() != 3)
    return queue_.Fail("the source ran swapdb, which would move keys that were here before");
  const auto one = static_cast<uint64_t>(ParseInteger(args[1]).value_or(-1));
  const auto other = static_cast<uint64_t>(ParseInteger(args[2]).value_or(-1));
  if (!HasDatabase(one) || !HasDatabase(other)) return;
  if (only_deletes_) return queue_.Add({Write::Kind::kValue}, {"flushall"});
  const auto swap = [&]<typename Map>(Map& by_key) {
    Map swapped;
    for (auto& [key, value] : by_key) {
      const uint64_t database = key.first == one ? other : key.first == other ? one : key.first;
      swapped.emplace(StoredKey(static_cast<cluster::Database>(database), key.second),
                      std::move(value));
    }
    by_key = std::move(swapped);
  };
  swap(expiries_);
  swap(field_expiries_);
  queue_.Add({Write::Kind::kSetting, database_}, args);
}

void Loader::RunOnKeys(ReplayedCommand& replayed, int64_t now_ms) {
  if (target_.is_cluster) WriteSumOfScore(replayed);
  std::vector<std::string_view> args(replayed.args.begin(), replayed.args.end());
  const Command* const command = FindByArgs(args);
  // Redis logs PFCOUNT, since that renews an estimate in the value. Nothing is lost without it.
  if (command != nullptr && command->HasFlag(kReadOnly)) return;
  if (command == nullptr || command->parse == nullptr ||
      (command->flags & (kWrite | kBlocking)) != kWrite || !ArityMatches(*command, args.size()))
    return LeaveOutCommand(args);
  Write write = WriteOf(*command, args);
  if (AreTaken(write)) return;
  if (args[0] == "restore" && NeedsUnpacking(args[3])) {
    const auto expire_at = replayed.expiry_index == 0 ? std::nullopt : ParseInteger(args[2]);
    expiries_.erase(write.keys[0]);
    return PutDump(write.keys[0], args[3], expire_at, now_ms);
  }
  write.replaces = replayed.replaces;
  write.grouping = GroupingOf(*command, write);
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
  if (target_.is_cluster && args[0] == "set") args = AsSetThatReads(args);
  queue_.Add(std::move(write), args);
}

// A transaction sends the other owners each page that it touches, and a single command only its
// item. So a large collection is changed in groups only at its ends.
Loader::Write::Grouping Loader::GroupingOf(const Command& command, const Write& write) const {
  using enum Write::Grouping;
  if (command.keys.by_patterns) return kClosesAll;
  if (!target_.is_cluster || write.keys.empty()) return kNever;
  const bool is_at_ends =
      (command.acl & (kAclList | kAclStream)) != 0 && !command.HasTrait(kMovesKey | kCopiesKey);
  std::string store_key;
  for (const auto& [database, key] : write.keys) {
    if (database != write.database) return kNever;
    cluster::EncodeStoreKey({database, key}, store_key);
    if (!is_at_ends && large_->Find(store_key) != nullptr) return kNever;
  }
  constexpr size_t kMostKeys = 4;
  if (write.keys.size() > 1)
    return write.keys.size() <= kMostKeys && command.gather == Gather::kNever ? kOpens : kNever;
  if (is_at_ends || (command.acl & (kAclHash | kAclSet | kAclSortedSet | kAclGeo)) != 0)
    return kOpens;
  return command.HasTrait(kSetsExpiry | kDropsExpiry) ? kJoins : kNever;
}

Loader::Write Loader::WriteOf(const Command& command, Args args) {
  Write write{.database = database_};
  std::vector<size_t> indexes;
  KeyIndexesOf(command, args, indexes);
  OperationRequest request;
  write.keys.reserve(indexes.size());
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
  at_ms = std::clamp<int64_t>(at_ms, 1, cluster::kMaxExpireAt);
  if (!has_commands()) return std::to_string(at_ms);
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
  for (size_t i = 0; has_commands() && i < fields.size(); ++i)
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
