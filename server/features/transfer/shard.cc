#include "server/features/transfer/shard.h"

#include <algorithm>
#include <utility>

#include "server/ops/redis_dump.h"
#include "server/text/log.h"

namespace cartwheel::server {

Shard::Shard(const Shared& shared, Loader& loader, const Primary& primary, const SlotSet& home)
    : shared_(shared),
      loader_(loader),
      primary_(primary),
      home_(home),
      client_(shared.dialer, primary.address) {
  using enum SourceMap::Kind;
  const SourceMap::Kind kind = shared.map.kind();
  loader_.SetDetour(this);
  if (kind == kOneOfCluster) still_slots_.emplace();
  if (kind == kOneOfCluster || kind == kCluster)
    loader_.ExpectOtherPrimaries(/*of_other_imports=*/kind == kOneOfCluster);
  replica_.emplace(shared.dialer, primary.address, loader);
  Follow(primary);
  if (shared.map.options().scans) BeginScanning();
}

Shard::~Shard() {
  loader_.SetDetour(nullptr);
}

bool Shard::Work(Now now, bool reads) {
  Poll(now);
  if (!info_) return false;
  indexes_.Work(now);
  bool more = false;
  if (replica_) more = replica_->Work(now, reads && shared_.copier.has_room());
  if (replica_ && !replica_->refusal().empty()) {
    LogWarning(NameOfServer(primary_.address) + " takes no replica (" + replica_->refusal() +
               "), so the import scans its keys");
    BeginScanning();
  }
  if (notices_) Listen(now, reads);
  return Scan(now) || more;
}

// ---- which server it follows

void Shard::Follow(const Primary& primary) {
  members_.insert(primary.id);
  members_.insert(primary.replicas.begin(), primary.replicas.end());
  if (std::exchange(primary_, primary).address == primary.address) return;
  LogNotice("the import follows the new primary at " + primary.address.name());
  client_.MoveTo(primary.address);
  indexes_.MoveTo(primary.address);
  poll_at_us_ = 0;
  if (functions_ == Functions::kAsked) functions_ = Functions::kWanted;
  replica_ ? replica_->MoveTo(primary.address) : notices_->MoveTo(primary.address);
  if (scan_) scan_.emplace(shared_.dialer, primary.address, shared_.databases);
}

void Shard::BePatient() {
  is_patient_ = true;
  if (replica_) replica_->BePatient();
}

// ---- what the source says of itself

// A source that refuses INFO is found out at the beginning, not at the cutover.
void Shard::Poll(Now now) {
  constexpr int64_t kPollUs = 250'000;
  if (const auto answers = client_.Take(now.monotonic_us)) {
    if (*answers) {
      OnPolled(**answers);
    } else if (!info_ && !is_patient_) {
      loader_.queue().Fail(answers->error());
    }
    if (functions_ == Functions::kAsked) functions_ = Functions::kWanted;
    poll_at_us_ = now.monotonic_us + kPollUs;
  }
  if (client_.is_asking() || now.monotonic_us < poll_at_us_) return;
  client_.Ask({"INFO", notices_ ? "all" : "default"});
  if (still_slots_) client_.Ask({"CLUSTER", "NODES"});
  if (notices_) client_.Try({"CONFIG", "GET", "notify-keyspace-events"});
  if (functions_ != Functions::kWanted) return;
  functions_ = Functions::kAsked;
  client_.Try({"FUNCTION", "DUMP"});
}

// The slots of a single primary are known before its snapshot is asked for.
void Shard::OnPolled(const std::vector<FlatReply>& answers) {
  if (std::string why = still_slots_ ? still_slots_->Check(answers[1].text) : ""; !why.empty())
    return loader_.queue().Fail(std::move(why));
  SourceInfo info = ParseSourceInfo(answers[0].text);
  if (info.is_cartwheel)
    return loader_.queue().Fail(
        "the source is a Cartwheel node. Take its keys with redis-cli --rdb, and import the file");
  OnInfo(std::move(info));
  if (notices_ && notices_->is_notified()) {
    const std::vector<std::string>& option = answers[1].items;
    if (option.size() != 2 || option[1] != notices_->letters()) ListenAgain();
  }
  if (functions_ == Functions::kAsked) OnFunctions(answers.back());
  if (replica_ && !replica_->offered().empty()) VetSnapshot();
}

void Shard::OnInfo(SourceInfo info) {
  const size_t known = databases_.size();
  for (const auto& [database, keys] : info.keys) databases_.insert(database);
  const bool has_new_database = databases_.size() > known;
  if (has_listened_ && (info.flushes != info_->flushes ||
                        (has_new_database && notices_->way() == NoticeLink::Way::kTracking)))
    LoseTrack(home_ | primary_.slots, /*may_have_new_keys=*/true);
  info_ = std::move(info);
}

// The link chooses its way anew, and all keys are scanned once it listens.
void Shard::ListenAgain() {
  LogWarning("a client has changed the options of " + NameOfServer(primary_.address));
  notices_->MoveTo(primary_.address);
}

void Shard::OnFunctions(const FlatReply& dump) {
  functions_ = Functions::kCurrent;
  if (info_->libraries == 0) return;
  const auto codes = DecodeFunctionsDump(dump.text, dump.text.size() << 10);
  if (!codes) return shared_.tally.LeaveOut("functions", "refused by the source: " + dump.text);
  for (const std::string& code : *codes) loader_.LoadFunction(code);
}

// A second snapshot makes this server delete the keys that it lacks. So it has to come from the
// same data, and not from a server that has restarted empty.
void Shard::VetSnapshot() {
  if (info_->history != replica_->offered() || (info_->is_replica && shared_.map.has_failover()))
    return;
  const std::string& before = replica_->history();
  if (still_slots_ || (info_->history != before && info_->earlier_history != before))
    return loader_.queue().Fail(
        "the connection was lost, and " + NameOfServer(primary_.address) +
        " no longer has the commands since then: it has restarted, or its repl-backlog-size is too "
        "low. Delete the imported keys, and begin again");
  LogWarning(NameOfServer(primary_.address) +
             " no longer has the commands that the import needs, so its keys are copied again");
  LoseTrack(home_ | primary_.slots, /*may_have_new_keys=*/false);
  replica_->TakeOffered();
}

// ---- keys that are copied

bool Shard::Takes(const StoredKey& key) {
  if (ReplaysAll()) return false;
  const cluster::Slot slot = cluster::RedisSlotOf(key.second);
  if (home_[slot] && !shared_.copier.Copies(slot)) return false;
  shared_.copier.Note(key);
  return true;
}

bool Shard::ReplaysAll() const {
  return !shared_.copier.copies_any() && shared_.map.kind() != SourceMap::Kind::kCluster;
}

// The keys of the other primaries, which other imports bring, must not be read again.
void Shard::LoseTrack(const SlotSet& slots, bool may_have_new_keys) {
  shared_.copier.CopySlots(slots, /*rechecks=*/!still_slots_);
  if (may_have_new_keys) scan_.emplace(shared_.dialer, primary_.address, shared_.databases);
}

void Shard::BeginScanning() {
  if (still_slots_)
    loader_.queue().Fail("one primary of a cluster cannot be scanned; add CLUSTER to import all");
  replica_.reset();
  notices_.emplace(shared_.dialer, primary_.address);
  shared_.copier.CopySlots(home_, /*rechecks=*/false);
  // The next INFO has the commands too.
  client_.MoveTo(primary_.address);
  info_.reset();
  poll_at_us_ = 0;
  functions_ = Functions::kWanted;
}

void Shard::Listen(Now now, bool reads) {
  if (!info_) return;
  NoticeLink::News news = notices_->Work(now.monotonic_us, reads);
  if (news.has_begun && std::exchange(has_listened_, true)) {
    LogWarning("the import has missed changes of " + NameOfServer(primary_.address) +
               ", and scans its keys again");
    LoseTrack(home_ | primary_.slots, /*may_have_new_keys=*/true);
  } else if (news.has_begun) {
    scan_.emplace(shared_.dialer, primary_.address, shared_.databases);
  }
  for (NoticeLink::Notice& notice : news.notices) {
    ++shared_.tally.counts.commands;
    if (notice.database) Note(*notice.database, std::move(notice.key));
    for (auto at = databases_.begin(); !notice.database && at != databases_.end(); ++at)
      Note(*at, notice.key);
  }
  if (!has_listened_ && !is_patient_ && !notices_->trouble().empty())
    loader_.queue().Fail("the source cannot be followed: " + notices_->trouble());
}

void Shard::Note(uint64_t database, std::string key) {
  if (loader_.HasDatabase(database))
    shared_.copier.Note({static_cast<cluster::Database>(database), std::move(key)});
}

bool Shard::Scan(Now now) {
  if (!scan_ || !shared_.copier.has_room()) return false;
  auto keys = scan_->Next(now.monotonic_us);
  if (!keys) loader_.queue().Fail(keys.error());
  if (!keys) return false;
  scanned_ += keys->size();
  if (notices_ && !has_scanned_) shared_.tally.counts.keys += keys->size();
  for (StoredKey& key : *keys) {
    databases_.insert(key.first);
    shared_.copier.Note(std::move(key));
  }
  if (scan_->is_done()) {
    scan_.reset();
    has_scanned_ = true;
  }
  return !keys->empty();
}

// ---- the cutover

std::string Shard::AimAt(const SourceInfo& info, std::string_view cluster_nodes) {
  if (std::string why = still_slots_ ? still_slots_->Check(cluster_nodes) : ""; !why.empty()) {
    loader_.queue().Fail(why);
    return why;
  }
  if (info.is_replica && shared_.map.has_failover())
    return NameOfServer(primary_.address) + " has just become a replica; try again";
  if (notices_) {
    OnInfo(info);
    notices_->AskForEcho();
    return "";
  }
  if (!info.offset || info.history != replica_->history())
    return "the server at " + primary_.address.name() + " is not the one that the import follows";
  if (info.has_own_writes)
    return "the source is a replica that takes writes, and it passes none of them on. If it has "
           "taken none, set its replica-read-only to yes";
  aim_ = *info.offset;
  return "";
}

bool Shard::is_caught_up() const {
  return !scan_ && (notices_ ? notices_->is_caught_up()
                             : replica_->has_snapshot() && replica_->offset() >= aim_);
}

void Shard::BeginLastCopies() {
  for (const StoredKey& key : loader_.queue().TakeDoubts()) shared_.copier.Note(key);
  indexes_.ReadAgain();
  if (!notices_) return;
  functions_ = Functions::kWanted;
  poll_at_us_ = 0;
  shared_.copier.NoteStreams();
  // A comparison would find all of this too, but would then have to be repeated.
  if (notices_->way() == NoticeLink::Way::kUnsure)
    LoseTrack(home_ | primary_.slots, /*may_have_new_keys=*/true);
}

// Notices are not waited for. None is read during the last copies, and a comparison follows them.
bool Shard::is_idle() const {
  return !scan_ && functions_ == Functions::kCurrent && indexes_.is_current() &&
         loader_.queue().is_idle();
}

// ---- the status

std::string_view Shard::method() const {
  if (!notices_) return "replication";
  constexpr std::string_view kNames[] = {"scan", "notifications", "tracking"};
  return kNames[static_cast<size_t>(notices_->way())];
}

std::string Shard::trouble() const {
  const std::string& why = notices_ ? notices_->trouble() : replica_->trouble();
  return why.empty() ? "" : primary_.address.name() + ": " + why;
}

uint64_t Shard::lag_bytes() const {
  if (!info_ || !replica_ || !replica_->has_snapshot()) return 0;
  const uint64_t ahead = info_->offset.value_or(0);
  return ahead - std::min(ahead, replica_->offset());
}

}  // namespace cartwheel::server
