#include "server/execute/library_register.h"

#include <algorithm>

#include "cluster/base/byte_fields.h"
#include "server/text/log.h"

namespace cartwheel::server {
namespace {

using storage::Keyspace;

constexpr std::string_view kPrefix = "library:";
constexpr uint8_t kFormat = 1;

}  // namespace

void LibraryRegister::Read() {
  versions_.clear();
  const auto cursor = engine_.NewCursor(Keyspace::kMeta);
  for (cursor->Seek(kPrefix); cursor->Valid() && cursor->key().starts_with(kPrefix);
       cursor->Next()) {
    const std::string name(cursor->key().substr(kPrefix.size()));
    cluster::ByteReader reader(cursor->value());
    reader.Require(reader.U8() == kFormat);
    Version version{.time_ms = reader.U64(),
                    .node = reader.Name<cluster::NodeId>(),
                    .is_deleted = reader.Flag(),
                    .code = std::string(reader.Bytes())};
    if (reader.ok()) {
      latest_ms_ = std::max(latest_ms_, version.time_ms);
      versions_.emplace(name, std::move(version));
    } else {
      LogWarning("the library of functions '" + name + "' cannot be read and is left out");
    }
  }
}

// A clock that went back makes no version that is older than what it replaces.
uint64_t LibraryRegister::NextTime(int64_t now_ms) const {
  return std::max(static_cast<uint64_t>(now_ms), latest_ms_ + 1);
}

void LibraryRegister::Load(std::string_view name, std::string_view code, int64_t now_ms,
                           cluster::NodeId self) {
  Put(name, {.time_ms = NextTime(now_ms), .node = self, .code = std::string(code)});
}

void LibraryRegister::Delete(std::string_view name, int64_t now_ms, cluster::NodeId self) {
  Put(name, {.time_ms = NextTime(now_ms), .node = self, .is_deleted = true, .code = {}});
}

bool LibraryRegister::Take(const cluster::TellLibrary& told) {
  const auto known = versions_.find(told.name);
  if (known != versions_.end() &&
      std::pair(known->second.time_ms, known->second.node) >= std::pair(told.time_ms, told.node)) {
    return false;
  }
  Put(told.name, {.time_ms = told.time_ms,
                  .node = told.node,
                  .is_deleted = told.is_deleted,
                  .code = std::string(told.code)});
  return true;
}

void LibraryRegister::Put(std::string_view name, Version version) {
  latest_ms_ = std::max(latest_ms_, version.time_ms);
  std::string value;
  cluster::ByteWriter(value)
      .U8(kFormat)
      .U64(version.time_ms)
      .Name(version.node)
      .U8(version.is_deleted ? 1 : 0)
      .Bytes(version.code);
  engine_.Put(Keyspace::kMeta, std::string(kPrefix).append(name), value);
  versions_.insert_or_assign(std::string(name), std::move(version));
}

cluster::TellLibrary LibraryRegister::Tell(std::string_view name) const {
  const auto& [key, version] = *versions_.find(name);
  return {.name = key,
          .time_ms = version.time_ms,
          .node = version.node,
          .is_deleted = version.is_deleted,
          .code = version.code};
}

std::vector<cluster::TellLibrary> LibraryRegister::TellAll() const {
  std::vector<cluster::TellLibrary> all;
  all.reserve(versions_.size());
  for (const auto& [name, version] : versions_) all.push_back(Tell(name));
  std::ranges::sort(all, {}, [](const auto& each) { return std::pair(each.time_ms, each.node); });
  return all;
}

}  // namespace cartwheel::server
