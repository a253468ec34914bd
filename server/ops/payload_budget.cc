#include "server/ops/payload_budget.h"

#include "server/ops/rdb_strings.h"

namespace cartwheel::server {

void PayloadBudget::Append(std::string_view string, uint64_t items, std::string& payload) {
  Count(items, string.size());
  const size_t begin = payload.size();
  AppendRdbString(string, payload);
  if (FitsIn(payload.size())) return;
  payload.resize(begin);
  AppendRdbLength(string.size(), payload);
  payload += string;
}

}  // namespace cartwheel::server
