#include "server/features/transfer/source_info.h"

#include <algorithm>
#include <array>

#include "server/text/info_text.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

using SourceVersion = std::array<uint64_t, 3>;

SourceVersion ParseSourceVersion(std::string_view text) {
  SourceVersion version{};
  for (uint64_t& part : version) {
    const std::string_view digits = text.substr(0, text.find('.'));
    part = NumberInInfo(digits);
    text.remove_prefix(std::min(digits.size() + 1, text.size()));
  }
  return version;
}

}  // namespace

uint64_t SourceInfo::CountKeys() const {
  uint64_t count = 0;
  for (const auto& [database, each] : keys) count += each;
  return count;
}

SourceInfo ParseSourceInfo(std::string_view text) {
  InfoFields fields = FieldsOfInfo(text);
  SourceInfo info{
      .history = std::string(fields["master_replid"]),
      .earlier_history = std::string(fields["master_replid2"]),
      .offset = ParseInteger(fields["master_repl_offset"]),
      .libraries = NumberInInfo(fields["number_of_libraries"]),
      .failed_of_primary = NumberInInfo(fields["unexpected_error_replies"]),
      .is_replica = fields["role"] != "master",
      .has_own_writes = fields["slave_read_only"] == "0",
      .is_in_cluster = fields["cluster_enabled"] == "1",
      .is_sentinel = fields.contains("sentinel_masters"),
      .is_cartwheel = fields.contains("cartwheel_version"),
      .fences_scripts = ParseSourceVersion(fields["redis_version"]) >= SourceVersion{6, 2, 7}};
  for (const std::string_view name : {"cmdstat_flushall", "cmdstat_flushdb", "cmdstat_swapdb"})
    info.flushes += NumberInInfo(PartOfInfoField(fields[name], "calls"));
  for (const auto& [name, value] : fields) {
    if (name.starts_with("db") && value.starts_with("keys="))
      info.keys[NumberInInfo(name.substr(2))] = NumberInInfo(PartOfInfoField(value, "keys"));
    if (name.starts_with("master") && value.starts_with("name="))
      info.primaries.emplace(PartOfInfoField(value, "name"), PartOfInfoField(value, "address"));
  }
  return info;
}

std::string_view PartOfInfoField(std::string_view field, std::string_view name) {
  while (!field.empty()) {
    const std::string_view part = field.substr(0, field.find(','));
    if (part.starts_with(name) && part.substr(name.size()).starts_with('='))
      return part.substr(name.size() + 1);
    field.remove_prefix(std::min(part.size() + 1, field.size()));
  }
  return {};
}

uint64_t NumberInInfo(std::string_view text) {
  return static_cast<uint64_t>(std::max<int64_t>(ParseInteger(text).value_or(0), 0));
}

}  // namespace cartwheel::server
