#include "server/features/transfer/field_expiries.h"

#include "server/ops/rdb_objects.h"
#include "server/ops/rdb_strings.h"
#include "server/ops/redis_dump.h"

namespace cartwheel::server {

bool HasExpiringFields(std::string_view payload) {
  return payload.starts_with(static_cast<char>(RdbObject::kHashExpiring)) ||
         payload.starts_with(static_cast<char>(RdbObject::kHashExpiringInValkey));
}

SplitHash SplitFieldExpiries(std::string_view payload) {
  const auto decoded = DecodeRedisDump(payload, SIZE_MAX / 2);
  if (!decoded) return {.payload = std::string(payload), .expiries = {}};
  const auto& fields = std::get<cluster::ElementsChange>(*decoded).puts;
  SplitHash split;
  split.payload += static_cast<char>(RdbObject::kHash);
  AppendRdbLength(fields.size(), split.payload);
  for (const auto& field : fields) {
    AppendRdbString(field.name, split.payload);
    AppendRdbString(field.value, split.payload);
    if (field.expire_at != cluster::kNoExpiry)
      split.expiries[field.expire_at].emplace_back(field.name);
  }
  AppendDumpFooter(split.payload);
  return split;
}

}  // namespace cartwheel::server
