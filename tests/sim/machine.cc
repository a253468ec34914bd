#include "tests/sim/machine.h"

#include <iterator>
#include <limits>
#include <utility>
#include <vector>

#include "cluster/record/store_key.h"
#include "storage/log_format.h"
#include "storage/memory_engine.h"

namespace cartwheel::sim {

using storage::Error;
using storage::ManualWorker;
using storage::MemoryBaseStore;
using storage::SimulatedDisk;

Machine::Machine(uint64_t seed, int64_t skew_us)
    : random_(seed),
      clock_(skew_us),
      disk_(std::make_unique<SimulatedDisk>()),
      base_contents_(std::make_unique<MemoryBaseStore::Contents>()) {}

storage::Result<std::unique_ptr<storage::Engine>> Machine::OpenEngine(
    const storage::Settings& settings, bool in_memory) {
  if (in_memory) return storage::NewMemoryEngine();
  auto base = std::make_unique<MemoryBaseStore>(*base_contents_);
  auto syncer = std::make_unique<ManualWorker>(false);
  auto flusher = std::make_unique<ManualWorker>(false);
  base_ = base.get();
  sync_ = {.worker = syncer.get()};
  flush_ = {.worker = flusher.get()};
  return storage::NewDurableEngine({.disk = disk_.get(),
                                    .base = std::move(base),
                                    .syncer = std::move(syncer),
                                    .flusher = std::move(flusher)},
                                   storage::DurableOptions{.settings = settings, .lmdb = {}});
}

// The engine's end must not do what a dead process would not.
void Machine::LoseProcess() {
  if (base_ != nullptr) {
    base_->FailFlushes(MemoryBaseStore::FlushFault{.kind = Error::Kind::kIo,
                                                   .count = std::numeric_limits<uint32_t>::max(),
                                                   .applied = random_.Below(20)});
  }
  base_ = nullptr;
  sync_ = {};
  flush_ = {};
  sync_fails_ = false;
}

void Machine::Kill() {
  disk_->Crash();
  LoseProcess();
}

void Machine::LosePower(int64_t now_us) {
  // A flush under way got somewhere.
  if (base_ != nullptr && flush_.worker != nullptr && random_.Percent(70)) {
    base_->FailFlushes(
        MemoryBaseStore::FlushFault{.kind = Error::Kind::kIo, .applied = random_.Below(60)});
    flush_.worker->Wait();
  }
  disk_->LosePower(random_.Next());
  LoseProcess();
  clock_.StartMachine(now_us);
}

void Machine::NoteStop(int64_t now_us) {
  base_ = nullptr;
  sync_ = {};
  flush_ = {};
  durable_until_us_ = now_us;
}

void Machine::Wipe() {
  disk_ = std::make_unique<SimulatedDisk>();
  base_contents_ = std::make_unique<MemoryBaseStore::Contents>();
  snapshot_.reset();
  births_.clear();
}

void Machine::FlipBit(Damage where) {
  if (where == Damage::kLog) return FlipBitOfLog();
  auto state = std::make_shared<MemoryBaseStore::State>(*base_contents_->Get());
  auto& records = state->keyspaces[static_cast<size_t>(storage::Keyspace::kData)];
  if (records.empty()) return;
  const auto chosen =
      std::next(records.begin(), static_cast<ptrdiff_t>(random_.Below(records.size())));
  const auto next = std::next(chosen);
  auto record = records.extract(chosen);
  const auto flipped = [this](std::string bytes, size_t first) {
    char& byte = bytes[first + random_.Below(bytes.size() - first)];
    byte = static_cast<char>(byte ^ (1 << random_.Below(8)));
    return bytes;
  };
  if (where == Damage::kRecord) record.mapped() = flipped(record.mapped(), 0);
  // In a data file a record keeps its place. A map allows that only if the keys stay in order.
  for (bool is_done = where == Damage::kRecord; !is_done;) {
    const std::string key = flipped(record.key(), cluster::kSlotAndDatabaseBytes);
    is_done = records.lower_bound(key) == next && !records.contains(key);
    if (is_done) record.key() = key;
  }
  records.insert(std::move(record));
  base_contents_->Set(std::move(state));
}

// Zeros may stand ready behind the end of a segment.
void Machine::FlipBitOfLog() {
  std::vector<std::string> names = *disk_->List();
  std::erase_if(names, [](const std::string& name) { return !storage::ParseSegmentName(name); });
  if (names.empty()) return;
  const std::string& name = names[random_.Below(names.size())];
  const size_t end = disk_->Contents(name).find_last_not_of('\0') + 1;
  if (end <= storage::kSegmentHeaderBytes) return;
  const uint64_t offset = random_.Below(end - storage::kSegmentHeaderBytes);
  disk_->FlipBit(name, storage::kSegmentHeaderBytes + offset, static_cast<int>(random_.Below(8)));
}

void Machine::TakeSnapshot(int64_t now_us) {
  snapshot_ = std::make_unique<Snapshot>();
  snapshot_->at_us = now_us;
  const auto names = disk_->List();
  for (const std::string& name : *names) snapshot_->files[name] = disk_->Contents(name);
  snapshot_->births = births_;
  snapshot_->base = base_contents_->Get();
}

std::string Machine::NewBirthmark(const std::string& kept) {
  const std::string birthmark = std::to_string(next_birth_++);
  std::erase_if(births_, [&kept](const std::string& each) { return each != kept; });
  births_.insert(birthmark);
  return birthmark;
}

void Machine::RollBack(Back how) {
  births_ = how == Back::kWholeDisk ? snapshot_->births : std::set<std::string>();
  disk_ = std::make_unique<SimulatedDisk>();
  for (const auto& [name, bytes] : snapshot_->files) disk_->SetContents(name, bytes);
  base_contents_->Set(snapshot_->base);
}

void Machine::FillDisk(uint64_t bytes_left) {
  uint64_t used = 0;
  const auto names = disk_->List();
  for (const std::string& name : *names) used += disk_->Contents(name).size();
  disk_->SetCapacity(used + bytes_left);
}

void Machine::EmptyDisk() {
  disk_->SetCapacity(std::numeric_limits<uint64_t>::max());
}

void Machine::FailDisk() {
  const auto call = random_.Percent(50) ? SimulatedDisk::Call::kWrite : SimulatedDisk::Call::kSync;
  sync_fails_ = call == SimulatedDisk::Call::kSync;
  disk_->Fail(call, {.kind = Error::Kind::kIo, .written = random_.Below(200)});
}

bool Machine::HasNewJob(Helper helper) const {
  const Job& job = helper == Helper::kSyncer ? sync_ : flush_;
  return job.worker != nullptr && !job.announced && !job.worker->idle();
}

int64_t Machine::BeginJob(Helper helper, int64_t now_us) {
  job(helper).announced = true;
  job(helper).began_us = now_us;
  return sync_us_ + static_cast<int64_t>(random_.Below(static_cast<uint64_t>(sync_us_)));
}

void Machine::FinishJob(Helper helper) {
  Job& done = job(helper);
  if (done.worker == nullptr) return;
  done.worker->Wait();
  done.announced = false;
  if (helper == Helper::kSyncer && !sync_fails_) durable_until_us_ = done.began_us;
}

}  // namespace cartwheel::sim
