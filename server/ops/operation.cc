#include "server/ops/operation.h"

#include <algorithm>

#include "cluster/record/store_key.h"

namespace cartwheel::server {

namespace {

template <typename Op, typename... Ops>
constexpr bool kIsOneOf = (std::is_same_v<Op, Ops> || ...);

// A plain SET is the write that must not cost a read.
Access AccessOf(const SetOp& op) {
  const bool blind = !op.return_old && op.condition == SetOp::Condition::kNone &&
                     op.expiry.kind != ExpiryOption::Kind::kKeep;
  return blind ? Access::kBlindWrite : Access::kUpdate;
}

Access AccessOf(const BitFieldOp& op) {
  const bool only_gets = std::all_of(op.steps.begin(), op.steps.end(), [](const auto& step) {
    return step.kind == BitFieldOp::Step::Kind::kGet;
  });
  return only_gets ? Access::kRead : Access::kUpdate;
}

// What it replaces is in its context.
Access AccessOf(const DynSetOp& op) {
  return op.expiry.kind == ExpiryOption::Kind::kKeep ? Access::kUpdate : Access::kBlindWrite;
}

Access AccessOf(const XReadOp& op) {
  return op.group ? Access::kUpdate : Access::kRead;
}

Access AccessOf(const JsonOp& op) {
  return op.access;
}

Access AccessOf(const SortOp& op) {
  return op.stores ? Access::kUpdate : Access::kRead;
}

template <typename Op>
Access AccessOf(const Op&) {
  return Op::kAccess;
}

}  // namespace

Access AccessOf(const Operation& operation) {
  return std::visit([](const auto& op) { return AccessOf(op); }, operation);
}

bool MergesWithUnread(const Operation& operation) {
  return std::visit(
      []<typename Op>(const Op& op) {
        if constexpr (kIsOneOf<Op, ZAddOp, ZIncrByOp>) {
          return op.condition.AllowsMember(true) && op.condition.AllowsMember(false) &&
                 op.condition.AllowsScore(0, 0);
        } else if constexpr (kIsOneOf<Op, GeoAddOp>) {
          return op.condition == GeoAddOp::Condition::kNone;
        } else {
          return requires { Op::kMergesWithUnread; };
        }
      },
      operation);
}

StringReading StringReadingOf(const Operation& operation) {
  using enum StringReading;
  return std::visit(
      []<typename Op>(const Op& op) {
        if constexpr (kIsOneOf<Op, SetOp>) {
          return op.return_old || op.condition >= SetOp::Condition::kIfEqual ? kWhole : kNever;
        } else if constexpr (requires { Op::kAbsentIs; }) {
          return kIsOneOf<Op, SortOp, DumpOp> ? kWhole : kInParts;
        } else if constexpr (kIsOneOf<Op, SetNxOp, MSetNxOp, MSetExOp, DelOp, DeleteExpiredOp,
                                      ExistsOp, TypeOp, TtlOp, ExpireOp, PersistOp>) {
          return kNever;
        } else {
          return kIsOneOf<Op, GetOp, GetExOp, GetDelOp, AppendOp, StrLenOp, GetRangeOp, SetRangeOp,
                          SetBitOp, GetBitOp, BitCountOp, BitPosOp, BitFieldOp, BitOpOp, BloomAddOp,
                          BloomReadOp, BloomLoadChunkOp>
                     ? kInParts
                     : kWhole;
        }
      },
      operation);
}

std::optional<cluster::Type> AbsentIs(const Operation& operation) {
  return std::visit(
      []<typename Op>(const Op&) -> std::optional<cluster::Type> {
        if constexpr (requires { Op::kAbsentIs; }) return Op::kAbsentIs;
        return std::nullopt;
      },
      operation);
}

std::vector<cluster::ItemPlace> PlacesOf(const Operation& operation) {
  std::vector<cluster::ItemPlace> places;
  const auto add = [&](std::string_view name) {
    places.push_back(cluster::ItemPlaceOf(*AbsentIs(operation), name));
  };
  std::visit(
      [&]<typename Op>(const Op& op) {
        if constexpr (kIsOneOf<Op, HSetNxOp, HFieldOp, HIncrByOp, HIncrByFloatOp>) {
          add(op.field);
        } else if constexpr (kIsOneOf<Op, SMoveOp, ZIncrByOp>) {
          add(op.member);
        } else if constexpr (kIsOneOf<Op, HDelOp, HMGetOp, DeleteExpiredFieldsOp>) {
          std::ranges::for_each(op.fields, add);
        } else if constexpr (kIsOneOf<Op, HExpireOp, HTtlOp, HGetExOp>) {
          std::ranges::for_each(op.options.fields, add);
        } else if constexpr (kIsOneOf<Op, SAddOp, SRemOp, SIsMemberOp, ZRemOp, ZScoreOp>) {
          std::ranges::for_each(op.members, add);
        } else if constexpr (kIsOneOf<Op, ZAddOp>) {
          std::ranges::for_each(op.members, add, &ZAddOp::Member::name);
        } else if constexpr (kIsOneOf<Op, HSetOp>) {
          for (size_t i = 0; i < op.pairs.size(); i += 2) add(op.pairs[i]);
        }
      },
      operation);
  return places;
}

int64_t TimeoutOf(const Operation& operation) {
  return std::visit(
      []<typename Op>(const Op& op) -> int64_t {
        if constexpr (requires { op.timeout_ms; }) return op.timeout_ms;
        return 0;
      },
      operation);
}

// The second key of LMOVE is where the element goes.
std::span<const cluster::KeyRef> WaitedFor(const OperationRequest& request) {
  const std::span<const cluster::KeyRef> keys = request.keys;
  return std::holds_alternative<LMoveOp>(request.operation) ? keys.first(1) : keys;
}

void ChooseKey(OperationRequest& request, const cluster::KeyRef& ref) {
  if (!std::holds_alternative<LMoveOp>(request.operation) &&
      !std::holds_alternative<XReadOp>(request.operation))
    request.keys.assign(1, ref);
}

std::string AwaitedIn(const Operation& operation, size_t key) {
  const auto* const read = std::get_if<XReadOp>(&operation);
  return read == nullptr ? "" : AwaitedBy(*read, key).Encode();
}

const cluster::Seen* SeenBy(const Operation& operation) {
  if (const auto* set = std::get_if<DynSetOp>(&operation)) return &set->seen;
  if (const auto* del = std::get_if<DynDelOp>(&operation)) return &del->seen;
  return nullptr;
}

bool IsUse(const Operation& operation, bool no_touch) {
  if (no_touch) {
    const auto* const exists = std::get_if<ExistsOp>(&operation);
    return exists != nullptr && exists->touches;
  }
  if (const auto* const dump = std::get_if<DumpOp>(&operation)) return !dump->for_export;
  const auto is_one_of = [&]<typename... Ops>() {
    return (std::holds_alternative<Ops>(operation) || ...);
  };
  return !is_one_of.operator()<ObjectOp, MemoryUsageOp, TtlOp, TypeOp>();
}

KeyUse UseOf(cluster::UsageSketch& usage, const cluster::KeyRef& ref, int64_t now_ms) {
  const uint64_t hash = cluster::UseHashOf(ref);
  return {.tracks_frequency =
              usage.tracks() && usage.options().tracks == cluster::UsageSketch::Tracks::kFrequency,
          .frequency = usage.FrequencyOf(hash, now_ms).value_or(0),
          .idle_ms = usage.IdleMs(hash, now_ms)};
}

void Apply(const Operation& operation, const OpInput& in, OpOutput& out) {
  std::visit([&](const auto& op) { Apply(op, in, out); }, operation);
}

}  // namespace cartwheel::server
