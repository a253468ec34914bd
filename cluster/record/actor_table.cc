#include "cluster/record/actor_table.h"

#include <utility>
#include <vector>

#include "cluster/base/encoding.h"
#include "storage/check.h"

namespace cartwheel::cluster {
namespace {

constexpr uint8_t kTableFormat = 1;
constexpr size_t kTableHeaderBytes = 1 + 4;

}  // namespace

uint32_t ActorTable::Append(ActorId actor) {
  storage::Check(actor != ActorId{}, "0 names no actor");
  actors_.push_back(actor);
  return static_cast<uint32_t>(actors_.size() - 1);
}

void ActorTable::EncodeTo(std::string& out) const {
  char bytes[kActorBytes];
  out.push_back(static_cast<char>(kTableFormat));
  StoreLittle<4>(actors_.size(), bytes);
  out.append(bytes, 4);
  for (const ActorId actor : actors_) {
    StoreLittle<kActorBytes>(static_cast<uint64_t>(actor), bytes);
    out.append(bytes, kActorBytes);
  }
}

bool ActorTable::TakeFrom(std::string_view& in, ActorTable& out) {
  if (in.size() < kTableHeaderBytes || static_cast<uint8_t>(in[0]) != kTableFormat) return false;
  const uint64_t count = LoadLittle<4>(in.data() + 1);
  if ((in.size() - kTableHeaderBytes) / kActorBytes < count) return false;
  ActorTable table;
  for (uint64_t i = 0; i < count; ++i) {
    const ActorId actor{LoadLittle<kActorBytes>(in.data() + kTableHeaderBytes + i * kActorBytes)};
    // NumberOf adds the actor. If the actor is listed twice, it returns the earlier number, not
    // `i`.
    if (actor == ActorId{} || table.NumberOf(actor) != i) return false;
  }
  out = std::move(table);
  in.remove_prefix(kTableHeaderBytes + count * kActorBytes);
  return true;
}

}  // namespace cartwheel::cluster
