#include "server/features/transfer/tally.h"

#include "server/features/transfer/talk.h"
#include "server/text/log.h"

namespace cartwheel::server {

void Tally::LeaveOut(std::string what, const std::string& first) {
  constexpr size_t kMostKinds = 64;
  if (counts.left_out.size() >= kMostKinds && !counts.left_out.contains(what)) what = "others";
  if (++counts.left_out[what] == 1)
    LogWarning("the import leaves out " + what + "; the first is " + first);
}

void Tally::LeaveOutKey(std::string_view type, const StoredKey& key) {
  if (left_out_keys_.insert(KeyHash()(key)).second)
    LeaveOut("keys_" + std::string(type), NameOfKey(key.first, key.second));
}

std::vector<std::string> Tally::ListLeftOut() const {
  std::vector<std::string> all;
  all.reserve(counts.left_out.size());
  for (const auto& [what, count] : counts.left_out)
    all.push_back(std::to_string(count) + " " + what);
  return all;
}

}  // namespace cartwheel::server
