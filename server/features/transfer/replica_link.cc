#include "server/features/transfer/replica_link.h"

#include <utility>

#include "server/features/transfer/talk.h"
#include "server/text/config_text.h"
#include "server/text/log.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr int64_t kSourceSecondUs = 1'000'000;
constexpr int64_t kSourceAnswersUs = 10 * kSourceSecondUs;
constexpr int64_t kSourceSilentUs = 60 * kSourceSecondUs;  // Redis's repl-timeout
constexpr size_t kLongestSourceLine = 4096;

}  // namespace

bool ReplicaLink::Work(Now now, bool reads) {
  if (stage_ == Stage::kTime) {
    if (now.monotonic_us < due_us_) return false;
    link_ = dialer_.Dial(address_);
    stage_ = Stage::kLogin;
    due_us_ = now.monotonic_us + kSourceAnswersUs;
  }
  Shake(now);
  if (is_streaming()) return Stream(now, reads);
  if (stage_ == Stage::kTime) return false;
  if (link_->end || now.monotonic_us >= due_us_)
    Lose(link_->end.value_or("it does not answer"), now);
  return false;
}

void ReplicaLink::Shake(Now now) {
  while (stage_ != Stage::kTime && stage_ != Stage::kOffer && !is_streaming() &&
         loader_.queue().error().empty()) {
    const size_t end = link_->input.find('\n');
    if (std::min(end, link_->input.size()) > kLongestSourceLine) return Lose("it is no Redis", now);
    if (end == std::string::npos) return;
    std::string line = link_->input.substr(0, end);
    link_->input.erase(0, end + 1);
    if (line.ends_with('\r')) line.pop_back();
    due_us_ = now.monotonic_us + kSourceSilentUs;
    OnLine(line, now);
  }
}

void ReplicaLink::OnLine(const std::string& line, Now now) {
  const bool forbids = line.starts_with("-ERR") || line.starts_with("-NOPERM");
  if (forbids && !is_accepted_ && (stage_ == Stage::kAbilities || stage_ == Stage::kSync)) {
    refusal_ = line.substr(1);
    return MoveTo(address_);
  }
  if (line.starts_with('-') && stage_ != Stage::kVersion)
    return Lose("it answers " + line.substr(1), now);
  is_accepted_ = is_accepted_ || stage_ == Stage::kSync;
  if (line.empty()) return;  // a sign of life while it prepares the snapshot
  if (stage_ != Stage::kVersion && line[0] != (stage_ == Stage::kSize ? '$' : '+'))
    return Lose("it is no Redis", now);
  const uint64_t next =
      first_offset_ + reader_.command_bytes() - earlier_bytes_ + reader_.unread_bytes() + 1;
  switch (stage_) {
    case Stage::kLogin:
      stage_ = Stage::kAbilities;
      return AppendRequest({"REPLCONF", "capa", "eof", "capa", "psync2"}, link_->output);
    case Stage::kAbilities:  // Valkey sends its newest types only to a replica that says so
      stage_ = Stage::kVersion;
      return AppendRequest({"REPLCONF", "version", "9.0.0"}, link_->output);
    case Stage::kVersion:
      stage_ = Stage::kSync;
      if (!reader_.is_in_commands()) return AppendRequest({"PSYNC", "?", "-1"}, link_->output);
      return AppendRequest({"PSYNC", history_, std::to_string(next)}, link_->output);
    case Stage::kSync: return OnSync(line);
    default:  // "$SIZE", or "$EOF:MARK" with the same mark behind the snapshot
      reader_ = SourceReader(line.starts_with("$EOF:") ? line.size() - 5 : 0, earlier_bytes_);
      stage_ = Stage::kStream;
  }
}

void ReplicaLink::OnSync(const std::string& line) {
  const auto words = SplitWords(line).value_or(std::vector{line});
  if (words[0] == "+CONTINUE" && reader_.is_in_commands()) {
    if (words.size() > 1) history_ = words[1];
    stage_ = Stage::kStream;
    trouble_.clear();
    return LogNotice("the import follows its source again");
  }
  const int64_t offset = words.size() == 3 ? ParseInteger(words[2]).value_or(-1) : -1;
  if (words[0] != "+FULLRESYNC" || offset < 0)
    return loader_.queue().Fail("the source answers PSYNC with " + Quoted(line));
  offered_ = words[1];
  offered_offset_ = static_cast<uint64_t>(offset);
  stage_ = Stage::kOffer;
  if (history_.empty()) TakeOffered();
}

void ReplicaLink::TakeOffered() {
  history_ = std::exchange(offered_, {});
  first_offset_ = offered_offset_;
  earlier_bytes_ = reader_.command_bytes();
  reader_ = SourceReader(0, earlier_bytes_);
  has_snapshot_ = false;
  trouble_.clear();
  stage_ = Stage::kSize;
}

bool ReplicaLink::Stream(Now now, bool reads) {
  const auto stop =
      reads ? reader_.Read(&loader_, now.unix_ms()) : SourceReader::Stop::kLoaderIsBusy;
  if (!stop) loader_.queue().Fail("the source's stream, " + stop.error());
  const bool is_stored = loader_.queue().is_idle() || loader_.queue().offset() > earlier_bytes_;
  has_snapshot_ = has_snapshot_ || (reader_.is_in_commands() && is_stored);
  Acknowledge(now);
  const bool needs_bytes = stop && *stop == SourceReader::Stop::kNeedsBytes;
  if (needs_bytes && link_->input.empty()) {
    if (link_->end || now.monotonic_us >= due_us_) Lose(link_->end.value_or("it is silent"), now);
    return false;
  }
  due_us_ = now.monotonic_us + kSourceSilentUs;
  if (needs_bytes) reader_.Feed(std::exchange(link_->input, {}));
  return needs_bytes;
}

// At once when all is done, so that WAIT at the source works.
void ReplicaLink::Acknowledge(Now now) {
  const bool has_caught_up = has_snapshot_ && loader_.queue().is_idle() && offset() != told_offset_;
  if (!has_caught_up && now.monotonic_us < tell_at_us_) return;
  tell_at_us_ = now.monotonic_us + kSourceSecondUs / 10;
  if (!has_snapshot_) return link_->output.push_back('\n');
  told_offset_ = offset();
  AppendRequest({"REPLCONF", "ACK", std::to_string(told_offset_)}, link_->output);
}

void ReplicaLink::Lose(const std::string& why, Now now) {
  constexpr int kMostLostSnapshots = 3;
  const bool was_in_snapshot = stage_ >= Stage::kSize && !reader_.is_in_commands();
  if (!is_accepted_ && !is_patient_) {
    loader_.queue().Fail("the source cannot be followed: " + why);
  } else if (was_in_snapshot && ++lost_snapshots_ == kMostLostSnapshots) {
    loader_.queue().Fail(
        "the source was lost during its snapshot, again and again: " + why +
        ". Its log says why; often its client-output-buffer-limit for replicas is too low");
  } else if (std::exchange(trouble_, why) != why) {
    LogWarning("the import has lost " + address_.name() + ", and tries again: " + why);
  }
  MoveTo(address_);
  due_us_ = now.monotonic_us + kSourceSecondUs / 5;
}

// What the link holds beyond the reader's bytes is asked for again.
void ReplicaLink::MoveTo(SourceAddress address) {
  address_ = std::move(address);
  link_.reset();
  offered_.clear();
  stage_ = Stage::kTime;
  due_us_ = 0;
}

}  // namespace cartwheel::server
