#include "cluster/replica/data_rollback_detector.h"

#include <algorithm>
#include <string>
#include <utility>

#include "cluster/base/byte_fields.h"
#include "cluster/record/record_checksum.h"
#include "storage/mutation.h"

namespace cartwheel::cluster {
namespace {

using storage::Keyspace;

constexpr std::string_view kRunsKey = "runs";
constexpr uint8_t kRunsFormat = 1;

std::map<NodeId, Run> DecodeRuns(std::string_view bytes) {
  if (bytes.size() < kChecksumBytes) return {};
  const std::string_view covered = bytes.substr(0, bytes.size() - kChecksumBytes);
  const uint64_t stored = LoadLittle<kChecksumBytes>(covered.data() + covered.size());
  if (stored != RecordChecksum(kRunsKey, covered)) return {};
  ByteReader in(covered);
  in.Require(in.U8() == kRunsFormat);
  std::map<NodeId, Run> runs;
  for (uint64_t left = in.Varint(); left > 0 && in.ok(); --left) {
    const auto node = in.Name<NodeId>();
    const uint64_t number = in.U64();
    runs[node] = {.number = number, .nonce = in.U64()};
  }
  return in.ok() && in.empty() ? runs : std::map<NodeId, Run>();
}

}  // namespace

DataRollbackDetector::DataRollbackDetector(storage::Engine& engine, const RunStart& start,
                                           bool always_durable)
    : engine_(&engine), start_(start), always_durable_(always_durable), past_(Past::kGoesOn) {
  if (!start_.boot_id.empty()) past_ = PastOf(engine.Get(Keyspace::kMeta, kRunKey), start_);
  if (const auto mark = LoadRunMark(engine)) before_ = mark->run;
  own_ = {.number = before_.number + 1, .nonce = start_.nonce};
  // If the stored list of the peers' runs is damaged, this node begins with an empty list.
  if (const auto stored = engine.Get(Keyspace::kMeta, kRunsKey)) others_ = DecodeRuns(*stored);
}

void DataRollbackDetector::SetAlwaysDurable(bool always_durable) {
  if (std::exchange(always_durable_, always_durable) != always_durable) is_marked_ = false;
}

bool DataRollbackDetector::IsLater(const Run& told) const {
  if (told.number == 0 || told.nonce == own_.nonce) return false;
  if (IsPlanted(Mutation::kIgnoresLaterRuns)) return false;
  return told.number >= own_.number || (told.number + 1 == own_.number && told != before_);
}

void DataRollbackDetector::Follow(const Run& told) {
  before_ = told;
  own_.number = told.number + 1;
  is_marked_ = false;
}

Run DataRollbackDetector::Of(NodeId node) const {
  const auto found = others_.find(node);
  return found == others_.end() ? Run() : found->second;
}

// The peer's new run may have a number that is not above that of its earlier run, which is known
// here. The peer then takes the next number after the known one as soon as it hears of that earlier
// run (Follow). So that next number is noted here, and not the number in `run`.
void DataRollbackDetector::Learn(NodeId node, const Run& run) {
  if (run.number == 0) return;  // no run has this number
  Run& known = others_[node];
  Run latest = run;
  if (run.nonce == known.nonce) {
    latest.number = std::max(run.number, known.number);
  } else if (run.number <= known.number) {
    latest.number = known.number + 1;
  }
  is_due_ = is_due_ || latest != known;
  known = latest;
}

bool DataRollbackDetector::Stage() {
  if (is_due_) StageOthers();
  if (!IsMarkDue()) return false;
  StageMark(false);
  return true;
}

bool DataRollbackDetector::StageEnd() {
  if (start_.boot_id.empty()) return false;
  StageMark(true);
  is_marked_ = false;  // if another commit follows, it stores the mark of a running process again
  return true;
}

void DataRollbackDetector::StageMark(bool ended) {
  const RunMark mark{.boot_id = start_.boot_id,
                     .always_durable = always_durable_,
                     .ended = ended,
                     .run = own_,
                     .birthmark = start_.birthmark};
  engine_->PutRemains(Keyspace::kMeta, kRunKey, EncodeRunMark(mark));
}

void DataRollbackDetector::StageOthers() {
  std::string bytes;
  ByteWriter out(bytes);
  out.U8(kRunsFormat).Varint(others_.size());
  for (const auto& [node, run] : others_) out.Name(node).U64(run.number).U64(run.nonce);
  out.Little<kChecksumBytes>(RecordChecksum(kRunsKey, bytes));
  engine_->PutRemains(Keyspace::kMeta, kRunsKey, bytes);
}

}  // namespace cartwheel::cluster
