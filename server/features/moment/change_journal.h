// Lists, for each partition and in memory, the store keys of the records that change. It begins
// with its first mark. Between two marks it has each changed record at least once.
//
// An entry has its length in front. It is a store key, or one byte for a flush: the database, or
// kMaxDatabases for all.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/store_key.h"

namespace cartwheel::server {

class ChangeJournal {
 public:
  using Mark = std::vector<uint64_t>;  // an offset for each partition

  // Beyond `most_bytes` the journal forgets all, so the next backup is a full one.
  explicit ChangeJournal(size_t most_bytes = 128UL << 20) : most_bytes_(most_bytes) {}

  bool is_on() const { return !lists_.empty(); }
  void Note(std::string_view store_key);
  void NoteFlush(std::optional<cluster::Database> database);

  Mark TakeMark();
  void ForgetBefore(const Mark& mark);
  // Returns the entries between two marks, or nullopt if some are forgotten.
  std::optional<std::string_view> Between(const Mark& from, const Mark& until,
                                          cluster::Partition partition) const;

 private:
  struct List {
    uint64_t forgotten = 0;
    std::string entries;
  };

  struct Recent {
    uint16_t tag = 0;  // more bits of the hash; never 0 for an entry
    cluster::Partition partition = 0;
    uint32_t offset = 0;  // its lower bits, since a list is shorter than 4 GiB
  };

  void Append(List& list, std::string_view entry);

  size_t most_bytes_;
  size_t bytes_ = 0;
  std::vector<List> lists_;
  // Where entries since the last mark are, by their hashes. That spares most repetitions.
  std::vector<Recent> recent_;
};

}  // namespace cartwheel::server
