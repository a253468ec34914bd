#include "storage/memory_engine.h"

#include <array>
#include <cstdint>
#include <map>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "storage/check.h"
#include "storage/version_table.h"

namespace cartwheel::storage {
namespace {

// Commits are numbered; the open batch writes at the next number. Each number that somebody still
// reads is pinned and holds the versions replaced after it that no later pin needs: unpinning hands
// them to the pin before, or frees them (as ZFS does with the dead lists of its snapshots). The
// engine pins the last commit itself, so that a snapshot taken in mid-batch finds it whole.
class MemoryEngine : public Engine {
 public:
  MemoryEngine() { ++pins_[committed_].readers; }

  std::optional<std::string_view> Get(Keyspace keyspace, std::string_view key) override {
    return Table(keyspace).Get(key, VersionTable::kNewest);
  }
  std::unique_ptr<Cursor> NewCursor(Keyspace keyspace) override {
    return Table(keyspace).NewCursor(VersionTable::kNewest);
  }
  void Peek(Keyspace keyspace, std::span<const std::string_view> keys,
            std::span<InMemory> found) const override {
    if (batch_open_) return Engine::Peek(keyspace, keys, found);
    for (const auto& [key, each] : std::views::zip(keys, found)) {
      const auto value = tables_[static_cast<size_t>(keyspace)].Get(key, VersionTable::kNewest);
      each = {value ? InMemory::State::kValue : InMemory::State::kDeleted, value.value_or(""),
              true};
    }
  }
  void Put(Keyspace keyspace, std::string_view key, std::string_view value) override {
    Check(!key.empty(), "a key has at least one byte");
    Table(keyspace).Write(key, value, committed_ + 1, Replaced());
    batch_open_ = true;
  }
  void Splice(Keyspace keyspace, std::string_view key, const Splicing& splicing) override;
  void Delete(Keyspace keyspace, std::string_view key) override {
    Table(keyspace).Write(key, std::nullopt, committed_ + 1, Replaced());
    batch_open_ = true;
  }
  void DeleteRange(Keyspace keyspace, std::string_view begin, std::string_view end) override {
    if (IsEmptyRange(begin, end)) return;
    Table(keyspace).DeleteRange(begin, end, committed_ + 1, Replaced());
    batch_open_ = true;
  }
  Result<void> Commit() override {
    if (!batch_open_) return {};
    batch_open_ = false;
    spliced_.clear();
    const uint64_t before = committed_++;
    ++pins_[committed_].readers;
    Unpin(before);
    return {};
  }
  std::unique_ptr<Reader> NewSnapshot() override;
  Usage usage() const override;
  std::string_view name() const override { return "memory"; }

  VersionTable& Table(Keyspace keyspace) { return tables_[static_cast<size_t>(keyspace)]; }
  uint64_t PinLastCommit() {
    ++pins_[committed_].readers;
    return committed_;
  }
  void Unpin(uint64_t sequence);

 private:
  struct Pin {
    uint32_t readers = 0;
    std::vector<VersionTable::Replaced> replaced;
  };

  // A splice of the open batch in a committed value that no snapshot shows.
  struct Spliced {
    Keyspace keyspace;
    std::string key;
    std::string inverse;  // an encoded Splicing
  };

  void CopySplicedValues();
  std::vector<VersionTable::Replaced>& Replaced() { return pins_.rbegin()->second.replaced; }

  std::array<VersionTable, kKeyspaceCount> tables_;
  uint64_t committed_ = 0;
  bool batch_open_ = false;
  std::vector<Spliced> spliced_;
  std::map<uint64_t, Pin> pins_;  // by commit; the last one is `committed_`
};

class MemorySnapshot : public Reader {
 public:
  explicit MemorySnapshot(MemoryEngine& engine)
      : engine_(engine), sequence_(engine.PinLastCommit()) {}
  ~MemorySnapshot() override { engine_.Unpin(sequence_); }
  MemorySnapshot(const MemorySnapshot&) = delete;
  MemorySnapshot& operator=(const MemorySnapshot&) = delete;

  std::optional<std::string_view> Get(Keyspace keyspace, std::string_view key) override {
    return engine_.Table(keyspace).Get(key, sequence_);
  }
  std::unique_ptr<Cursor> NewCursor(Keyspace keyspace) override {
    return engine_.Table(keyspace).NewCursor(sequence_);
  }

 private:
  MemoryEngine& engine_;
  const uint64_t sequence_;
};

void MemoryEngine::Unpin(uint64_t sequence) {
  const auto pin = pins_.find(sequence);
  if (--pin->second.readers > 0) return;
  const auto before = pin == pins_.begin() ? pins_.end() : std::prev(pin);
  for (const VersionTable::Replaced& version : pin->second.replaced) {
    if (before != pins_.end() && before->first >= version.sequence) {
      before->second.replaced.push_back(version);
    } else {
      version.table->Drop(version);
    }
  }
  pins_.erase(pin);
}

void MemoryEngine::Splice(Keyspace keyspace, std::string_view key, const Splicing& splicing) {
  const auto before = Get(keyspace, key);
  Check(before && splicing.kept <= before->size(), "only a value that is there is spliced");
  const auto pin = pins_.lower_bound(Table(keyspace).SequenceOf(key));
  const bool is_in_snapshot =
      pin != pins_.end() && (pin->first < committed_ || pin->second.readers > 1);
  if (is_in_snapshot) return Engine::Splice(keyspace, key, splicing);
  std::string inverse;
  splicing.EncodeInverseTo(*before, inverse);
  if (Table(keyspace).Splice(key, VersionTable::kNewest, splicing) <= committed_)
    spliced_.push_back({keyspace, std::string(key), std::move(inverse)});
  batch_open_ = true;
}

// Gives the spliced values versions of the open batch, and restores the committed ones.
void MemoryEngine::CopySplicedValues() {
  for (const auto& [keyspace, key, inverse] : spliced_) {
    if (const auto value = Get(keyspace, key)) Put(keyspace, key, *value);
  }
  for (const auto& [keyspace, key, inverse] : spliced_ | std::views::reverse)
    Table(keyspace).Splice(key, committed_, *Splicing::Decode(inverse));
  spliced_.clear();
}

std::unique_ptr<Reader> MemoryEngine::NewSnapshot() {
  CopySplicedValues();
  return std::make_unique<MemorySnapshot>(*this);
}

Usage MemoryEngine::usage() const {
  Usage usage;
  for (const VersionTable& table : tables_) {
    usage.bytes_in_memory += table.bytes();
    usage.bytes_in_use += table.live_bytes();  // no eviction could free what a snapshot keeps
  }
  usage.bytes_in_use -= tables_[static_cast<size_t>(Keyspace::kMeta)].live_bytes();
  return usage;
}

}  // namespace

std::unique_ptr<Engine> NewMemoryEngine() {
  return std::make_unique<MemoryEngine>();
}

}  // namespace cartwheel::storage
