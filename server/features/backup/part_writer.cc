#include "server/features/backup/part_writer.h"

namespace cartwheel::server {

void PartWriter::Add(std::string_view pieces) {
  constexpr size_t kPartBytes = 2UL << 20;
  bytes_ += pieces.size();
  if (!part_.empty() && part_.size() + pieces.size() > kPartBytes) {
    Queue(name_.OfPart(++parts_), std::exchange(part_, {}));
    part_.reserve(kPartBytes);
  }
  part_ += pieces;
}

void PartWriter::Finish(const BackupName& name, SideStateLines states) {
  Queue(name.Text(), BackupHead{parts_, std::move(states)}.Encode() + part_);
}

// What stays is pruned in the end.
void PartWriter::Abandon() {
  queue_.Add({[name = name_, parts = parts_](FileStore& store) {
    for (uint64_t part = parts; part > 0 && store.Delete(name.OfPart(part));) --part;
    return OrError<>();
  }});
}

void PartWriter::Queue(std::string name, std::string content) {
  constexpr size_t kBytesOfJob = 4096;  // so many small files cannot pile up either
  const size_t bytes = kBytesOfJob + content.size();
  queue_.Add({[name = std::move(name), content = std::move(content)](FileStore& store) {
                return WriteBackupFile(store, name, content);
              },
              bytes});
}

}  // namespace cartwheel::server
