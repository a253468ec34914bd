#include "server/transfer/source_slots.h"

#include <vector>

#include "server/text/config_text.h"

namespace cartwheel::server {

// A line has eight fields, of which the third holds flags. Ranges of slots follow, and then each
// slot that is moving, in brackets.
std::string SourceSlots::Check(std::string_view cluster_nodes) {
  constexpr size_t kFlagsAt = 2;
  constexpr size_t kSlotsAt = 8;
  for (const std::string_view line : SplitLines(cluster_nodes)) {
    const auto fields = SplitWords(line).value_or(std::vector<std::string>());
    if (fields.size() < kSlotsAt || !fields[kFlagsAt].contains("myself")) continue;
    if (!fields[kFlagsAt].contains("master"))
      return "the source is a replica in a Redis Cluster, and does not show slots that move; "
             "import its primary";
    std::string slots;
    for (size_t i = kSlotsAt; i < fields.size(); ++i) slots += fields[i] + ' ';
    if (!first_) first_ = slots;
    return slots.contains('[') || slots != *first_ ? std::string(kSlotsMove) : "";
  }
  return "the source's CLUSTER NODES has no line for the source itself";
}

}  // namespace cartwheel::server
