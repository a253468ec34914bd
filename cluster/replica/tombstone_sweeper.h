// Erases the tombstones whose deletion every owner has seen (docs/internals/versions.md: R3). The
// caller passes the floor, which says which writes every owner has received.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "cluster/record/floor.h"
#include "cluster/replica/page_store.h"
#include "cluster/replica/page_work.h"
#include "cluster/replica/record_store.h"

namespace cartwheel::cluster {

class TombstoneSweeper {
 public:
  struct Walked {
    size_t looked_at = 0;
    size_t forgotten = 0;

    void operator+=(const Walked& more) {
      looked_at += more.looked_at;
      forgotten += more.forgotten;
    }
  };

  // `pages` and `page_work` outlive the sweeper.
  TombstoneSweeper(PageStore& pages, PageWork& page_work)
      : records_(pages.records()), pages_(pages), page_work_(page_work) {}

  // Examines at most `limit` records of the partition that follow the store key `after`, and
  // forgets what the floor allows. Begin with an empty `after`. Each call sets `after` to the last
  // record that it examined, or empties it when the walk over the partition has ended.
  Walked Forget(Partition partition, const Floor& floor, size_t limit, std::string& after);
  // As Forget, but examines only the records that Tombstones has noted. No other record has
  // anything to forget, unless Tombstones::NeedsWalk is true for the partition.
  Walked ForgetNoted(Partition partition, const Floor& floor);

 private:
  bool ForgetIn(std::string_view store_key, const Floor& floor, StoredRecord& record);
  bool ForgetPaged(std::string_view store_key, const Floor& floor, StoredRecord& record);

  RecordStore& records_;
  PageStore& pages_;
  PageWork& page_work_;
};

}  // namespace cartwheel::cluster
