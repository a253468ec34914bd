// Dumps a large collection page by page. The pages come twice, in the order of their places: first
// to be counted, and then to be written. Only a stream's groups, pending entries and producers are
// kept in memory, since they stand before its entries here, and behind them in the dump.
// A JSON document and chunks are kept whole, since their dumps are strings.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/record/container.h"
#include "server/features/transfer/shown_pages.h"
#include "server/ops/dumped_collection.h"
#include "server/ops/dumped_stream.h"

namespace cartwheel::server {

class PagedDump {
 public:
  // `filter` is a plain Bloom filter of the root, or "". It unites with one in chunks.
  PagedDump(const cluster::Container& root, const EncodingLimits& limits,
            std::string_view filter = {});

  // Count and Append remove the items from `page` that the root hides.
  void Count(cluster::Container& page);
  bool has_expiring_fields() const { return first_expiry_ != cluster::kNoExpiry; }
  // Whether the value is a stream of which the dump loses something. Call it after Begin.
  bool has_losses() const { return type_ == cluster::Type::kStream && stream_.has_losses; }
  // Returns the beginning of the value, with its type, or "" if there are no items.
  std::string Begin(bool with_field_expiries);
  void Append(cluster::Container& page, std::string& out);
  // Returns false if the number of items was not the one that had been counted.
  bool End(std::string& out);

 private:
  void CountOfStream(const cluster::Item& item);
  void AppendOfStream(const cluster::Item& item, std::string& out);
  void EndNode(std::string& out);
  void EndWhole(std::string& out);

  EncodingLimits limits_;
  ShownPages pages_;
  cluster::Type type_ = cluster::Type::kString;  // the one that commands show
  uint64_t items_left_ = 0;
  cluster::ExpireAt first_expiry_ = cluster::kNoExpiry;
  std::optional<TableDump> table_;
  std::optional<cluster::ElementsChange> whole_;
  std::string filter_;

  struct OfStream {
    bool has_producers = false;
    bool has_losses = false;
    uint64_t nodes = 0;
    uint64_t length = 0;
    uint64_t appended = 0;
    StreamId first_id{};
    StreamNodeSize size{};
    PayloadBudget budget{};
    std::vector<StreamEntry> node{};
    std::deque<std::string> bytes_of_node{};
    cluster::Container rest{};  // all items but the entries before the last
    std::deque<std::string> bytes_of_rest{};
  };
  OfStream stream_;
};

}  // namespace cartwheel::server
