// The value of a module in Redis's dumps: the id of its type with a version, then fields with tags,
// and a 0.
#pragma once

#include <bit>
#include <cstdint>
#include <string>

#include "server/ops/rdb_objects.h"
#include "server/ops/rdb_strings.h"

namespace cartwheel::server {

inline constexpr uint64_t kModuleVersionMask = 1023;
inline constexpr uint64_t kJsonModule = 0x45e25238df912c00;   // ReJSON-RL
inline constexpr uint64_t kBloomModule = 0x3016e5a289bef800;  // MBbloom--

// Whether this server reads the type in that version.
constexpr bool IsKnownModule(uint64_t id) {
  return (id >= kJsonModule && id <= kJsonModule + 4) ||
         (id >= kBloomModule + 2 && id <= kBloomModule + 4);
}

enum ModuleTag : uint8_t {
  kModuleEnd,
  kModuleSigned,
  kModuleUnsigned,
  kModuleFloat,
  kModuleDouble,
  kModuleString
};

class ModuleReader {
 public:
  // `in` must outlive this object, and has been read up to the end of the id.
  ModuleReader(RdbReader& in, uint64_t id, size_t longest)
      : in_(in), version_(id & kModuleVersionMask), longest_(longest) {}

  uint64_t version() const { return version_; }
  size_t longest() const { return longest_; }
  bool ok() const { return in_.ok(); }
  void Require(bool holds) { in_.Require(holds); }

  uint64_t Number() {
    const uint64_t tag = in_.Length();
    Require(tag == kModuleSigned || tag == kModuleUnsigned);
    return in_.Length();
  }
  double Double() {
    Require(in_.Length() == kModuleDouble);
    return std::bit_cast<double>(in_.U64());
  }
  std::string String() {
    Require(in_.Length() == kModuleString);
    return in_.String(longest_);
  }
  bool TakeEnd() { return in_.Length() == kModuleEnd && ok() && in_.empty(); }

 private:
  RdbReader& in_;
  uint64_t version_;
  size_t longest_;
};

}  // namespace cartwheel::server
