#include "server/peers/exactness.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <type_traits>
#include <variant>

#include "cluster/wire/message.h"
#include "server/data/step.h"
#include "server/text/text.h"

namespace cartwheel::server {
namespace {

constexpr auto kDecisions = std::to_array<std::string_view>(
    {"setnx", "msetnx", "getset", "getdel", "hsetnx", "lpop", "rpop", "lmpop", "lmove", "rpoplpush",
     "spop", "zpopmin", "zpopmax", "zmpop", "dyn.token"});
constexpr auto kIncrements = std::to_array<std::string_view>({"incr", "decr", "incrby", "decrby"});

Exactness ExactnessOfRow(const Command& command) {
  if ((command.flags & kBlocking) != 0 || std::ranges::count(kDecisions, command.name) > 0)
    return Exactness::kAlways;
  if ((command.acl & (kAclHash | kAclSet | kAclSortedSet | kAclList | kAclGeo)) != 0)
    return Exactness::kOneOwner;
  const bool merges =
      command.group == "dynamo" || std::ranges::count(kIncrements, command.name) > 0;
  return merges ? Exactness::kNone : Exactness::kOfDecidedKeys;
}

bool IsConditionOfSet(std::string_view option) {
  return EqualsIgnoreCase(option, "nx") || EqualsIgnoreCase(option, "xx") ||
         EqualsIgnoreCase(option, "get");
}

}  // namespace

Exactness ExactnessOf(const Command& command, Args args) {
  if ((command.flags & kReadOnly) != 0) return Exactness::kNone;
  if (IsStep(command)) return Exactness::kAlways;
  if (command.name != "set") return ExactnessOfRow(command);
  return std::ranges::any_of(args.subspan(3), IsConditionOfSet) ? Exactness::kAlways
                                                                : Exactness::kOfDecidedKeys;
}

bool MergesWithUnread(const Operation& operation) {
  return std::visit(
      []<typename Op>(const Op& op) {
        if constexpr (std::is_same_v<Op, ZAddOp> || std::is_same_v<Op, ZIncrByOp>) {
          return op.condition.AllowsMember(true) && op.condition.AllowsMember(false) &&
                 op.condition.AllowsScore(0, 0);
        } else if constexpr (std::is_same_v<Op, GeoAddOp>) {
          return op.condition == GeoAddOp::Condition::kNone;
        } else {
          return cluster::kIsAmong<Op, DelOp, DynDelOp, DynSetOp, IncrByOp, HSetOp, HDelOp,
                                   HIncrByOp, SAddOp, SRemOp, PushOp, LInsertOp, LRemOp, LTrimOp,
                                   ZRemOp, ZRemRangeOp>;
        }
      },
      operation);
}

}  // namespace cartwheel::server
