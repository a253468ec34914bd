// The items of a large collection, for the slices of a COPY, RENAME or MOVE.
#pragma once

#include <cstdint>
#include <string>

#include "cluster/record/value.h"
#include "cluster/replica/replica.h"
#include "server/ops/item_source.h"

namespace cartwheel::server {

class CopiedItems final : public ItemSource {
 public:
  // The key has the `items`, and is held while this object is used.
  CopiedItems(cluster::Replica& store, const cluster::KeyRef& ref, const cluster::Collection& items,
              cluster::ExpireAt of_collection)
      : ItemSource(items.type(), of_collection),
        store_(store),
        database_(ref.database),
        name_(ref.key),
        items_(items.size()) {}

  std::expected<bool, std::string> Next(size_t bytes, int64_t now_ms,
                                        cluster::ElementsChange& slice) override;

 private:
  bool LoadWhole(int64_t now_ms, cluster::Loaded& root);

  cluster::Replica& store_;
  cluster::Database database_;
  std::string name_;
  uint64_t items_;
  uint64_t copied_ = 0;
};

}  // namespace cartwheel::server
