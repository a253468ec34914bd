// An engine over another one whose commits and reads can be made to fail, for tests of what stands
// on an engine.
//
// Writes stay here until a commit that may succeed, so that a failed one drops the whole batch.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "storage/engine.h"
#include "storage/write_batch.h"

namespace cartwheel::storage {

class FaultyEngine : public Engine {
 public:
  explicit FaultyEngine(std::unique_ptr<Engine> inner);

  // The next `count` commits of a batch that is not empty fail; after kIo all such commits do.
  void FailCommits(Error::Kind kind, uint32_t count = 1);
  // The next `count` Gets find nothing and make the turn's Commit fail.
  void FailGets(Error::Kind kind, uint32_t count = 1);
  // The record of Keyspace::kData gets a wrong key, as if on a disk: until `key` is written or
  // deleted, a search for it ends beside that record.
  void DamageKey(std::string_view key, std::string_view wrong_key);

  std::optional<std::string_view> Get(Keyspace keyspace, std::string_view key) override;
  std::optional<Found> Find(Keyspace keyspace, std::string_view key,
                            Neighbours* neighbours) override;
  void Peek(Keyspace keyspace, std::span<const std::string_view> keys,
            std::span<InMemory> found) const override {
    inner_->Peek(keyspace, keys, found);
  }
  std::unique_ptr<Cursor> NewCursor(Keyspace keyspace) override;
  void Put(Keyspace keyspace, std::string_view key, std::string_view value) override;
  void Delete(Keyspace keyspace, std::string_view key) override;
  void DeleteRange(Keyspace keyspace, std::string_view begin, std::string_view end) override;
  Result<void> Commit() override;
  bool HasRoom() override { return commits_to_fail_ == 0 && !final_; }
  void SyncNextCommit() override { inner_->SyncNextCommit(); }
  Result<void> Sync() override { return inner_->Sync(); }
  std::unique_ptr<Reader> NewSnapshot() override { return inner_->NewSnapshot(); }
  Usage usage() const override { return inner_->usage(); }
  std::string_view name() const override { return inner_->name(); }

 private:
  std::optional<Error> TakeFault();
  void HandOver();

  std::unique_ptr<Engine> inner_;
  WriteBatch batch_;
  Error::Kind commit_fault_ = Error::Kind::kNoSpace;
  uint32_t commits_to_fail_ = 0;
  Error::Kind get_fault_ = Error::Kind::kIo;
  uint32_t gets_to_fail_ = 0;
  std::optional<Error> failed_read_;
  std::optional<Error> final_;
  std::string damaged_key_;
  std::string wrong_key_;
};

}  // namespace cartwheel::storage
