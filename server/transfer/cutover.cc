#include "server/transfer/cutover.h"

#include <algorithm>
#include <utility>

#include "server/ops/rdb_strings.h"
#include "server/ops/redis_dump.h"
#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr std::string_view kFenceOption = "min-replicas-to-write";
constexpr int64_t kCloseBehindUs = 100'000;
constexpr int64_t kCatchUpWithinUs = 30'000'000;
constexpr int64_t kFencedStepUs =
    5'000'000;  // for the rest of the stream, and for each round of copies
constexpr size_t kCopiesInARound = 256;

// The beginning of an RDB file with this key.
std::string DumpAsFile(std::string_view key, std::string_view payload) {
  constexpr uint8_t kFirstVersionOfValkey = 80;
  const size_t end = payload.size() - kDumpFooterBytes;
  std::string file =
      static_cast<uint8_t>(payload[end]) >= kFirstVersionOfValkey ? "VALKEY080" : "REDIS0010";
  file += payload[0];
  AppendRdbString(key, file);
  return file.append(payload.substr(1, end - 1));
}

}  // namespace

Cutover::Cutover(SourceClient& source, const ReplicaLink& replica, Loader& loader,
                 SourceSlots* slots, bool fences, Now now)
    : source_(source),
      replica_(replica),
      loader_(loader),
      slots_(slots),
      fences_(fences),
      asked_us_(now.monotonic_us),
      until_us_(now.monotonic_us + kCatchUpWithinUs) {
  if (fences_) {
    source_.Ask({"CONFIG", "GET", kFenceOption});
    source_.Ask({"CONFIG", "GET", "min-replicas-max-lag"});
  }
  AskForState();
}

std::optional<std::string> Cutover::Work(Now now) {
  if (const auto answers = source_.Take(now.monotonic_us))
    *answers ? OnAnswers(**answers, now) : Abort(answers->error());
  if (source_.is_asking()) return std::nullopt;
  if (stage_ == Stage::kOver) return error_;
  if (!loader_.queue().error().empty()) {
    Abort(loader_.queue().error());
  } else if (is_copying() && loader_.queue().is_idle()) {
    AskForCopies();
  } else if (now.monotonic_us > until_us_) {
    Abort("the import does not catch up with the source");
  } else if (!is_copying() && replica_.offset() >= *info_.offset) {
    OnCaughtUp(now);
  }
  return stage_ == Stage::kOver ? std::optional(error_) : std::nullopt;
}

// The slots come second, so they show each move whose commands are within the offset of INFO.
void Cutover::AskForState() {
  source_.Ask({"INFO"});
  if (slots_ != nullptr) source_.Ask({"CLUSTER", "NODES"});
}

void Cutover::OnAnswers(const std::vector<FlatReply>& answers, Now now) {
  if (stage_ == Stage::kUnfencing) {
    stage_ = Stage::kOver;
    return;
  }
  if (is_copying()) {
    until_us_ = now.monotonic_us + kFencedStepUs;
    for (size_t i = 0; i < answers.size(); i += 3, to_copy_.pop_back())
      Copy(to_copy_.back(), answers[i + 1], answers[i + 2], now.unix_ms());
    return;
  }
  info_ = ParseSourceInfo(answers[answers.size() - (slots_ == nullptr ? 1 : 2)].text);
  if (!info_.offset || info_.history != replica_.history())
    return Abort("the server at the source's address is not the one that the import follows");
  if (std::string why = slots_ == nullptr ? "" : slots_->Check(answers.back().text); !why.empty())
    return loader_.queue().Fail(std::move(why));
  if (info_.has_own_writes)
    return Abort(
        "the source is a replica that takes writes, and it passes none of them on. If it has taken "
        "none, set its replica-read-only to yes");
  if (stage_ != Stage::kLooking) return;
  stage_ = Stage::kCatchingUp;
  if (!fences_) return;
  if (info_.is_replica || answers[0].items.size() != 2 || answers[1].items.size() != 2 ||
      answers[1].items[1] == "0")
    return Abort(
        "the source cannot be fenced: it is a replica, or its min-replicas-max-lag is 0. Stop its "
        "writers, and add NOFENCE");
  if (!info_.fences_scripts)
    return Abort(
        "the source cannot be fenced: before Redis 6.2.7, scripts write in spite of "
        "min-replicas-to-write. Stop its writers, and add NOFENCE");
  unfenced_ = answers[0].items[1];
}

void Cutover::OnCaughtUp(Now now) {
  if (stage_ == Stage::kDraining) {
    stage_ = Stage::kCopying;
    to_copy_.assign(loader_.queue().doubts().begin(), loader_.queue().doubts().end());
    failed_changes_ = loader_.queue().failed_changes();
    if (loader_.queue().is_idle()) AskForCopies();
    return;
  }
  if (now.monotonic_us - asked_us_ <= kCloseBehindUs) {
    stage_ = Stage::kDraining;
    until_us_ = now.monotonic_us + kFencedStepUs;
    if (fences_) {
      LogNotice("the source is told to refuse writes; CONFIG SET min-replicas-to-write " +
                unfenced_ + " there undoes that");
      source_.Ask({"CONFIG", "SET", kFenceOption, "1000000"});
    }
  }
  asked_us_ = now.monotonic_us;
  AskForState();
}

void Cutover::AskForCopies() {
  if (loader_.queue().failed_changes() != failed_changes_)
    return Abort("a key in doubt could not be written here");
  if (to_copy_.empty()) stage_ = Stage::kOver;
  for (size_t i = 1; i <= std::min(kCopiesInARound, to_copy_.size()); ++i) {
    const auto& [database, key] = to_copy_[to_copy_.size() - i];
    source_.Ask({"SELECT", std::to_string(database)});
    source_.Ask({info_.tells_expiry_times ? "PEXPIRETIME" : "PTTL", key});
    source_.Ask({"DUMP", key});
  }
}

void Cutover::Copy(const StoredKey& key, const FlatReply& expiry, const FlatReply& dump,
                   int64_t now_ms) {
  using enum RdbParser::Status;
  if (dump.is_null) return loader_.Delete(key);
  const int64_t since_ms = info_.tells_expiry_times ? 0 : now_ms;
  const int64_t ms = std::min(ParseInteger(expiry.text).value_or(-1), INT64_MAX - since_ms);
  const std::string file =
      dump.text.size() > kDumpFooterBytes ? DumpAsFile(key.second, dump.text) : "";
  RdbParser parser;
  for (std::string_view rest = file;; rest.remove_prefix(parser.consumed())) {
    const auto status = parser.Parse(rest);
    if (status == kOther) continue;
    if (status != kPiece || parser.piece().key != key.second)
      return loader_.queue().Fail("the source's DUMP of " + NameOfKey(key.first, key.second) +
                                  " cannot be read");
    RdbPiece piece = parser.piece();
    piece.database = key.first;
    if (ms >= 0) piece.expire_at = since_ms + ms;
    loader_.Put(piece, now_ms, /*again=*/true);
    if (piece.is_last) return;
  }
}

void Cutover::Abort(const std::string& why) {
  const bool is_fenced = fences_ && (stage_ == Stage::kDraining || is_copying());
  error_ = stage_ != Stage::kUnfencing
               ? why
               : error_ +
                     ". The source may still refuse writes: run CONFIG SET min-replicas-to-write " +
                     unfenced_ + " there";
  stage_ = is_fenced ? Stage::kUnfencing : Stage::kOver;
  if (is_fenced) source_.Ask({"CONFIG", "SET", kFenceOption, unfenced_});
}

}  // namespace cartwheel::server
