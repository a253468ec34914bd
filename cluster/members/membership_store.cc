#include "cluster/members/membership_store.h"

#include <string>

#include "cluster/members/register_codec.h"
#include "cluster/ring/topology.h"

namespace cartwheel::cluster {

using storage::Keyspace;

std::expected<std::optional<PaxosRegister::State>, storage::Error> LoadMembership(
    storage::Engine& engine) {
  const auto stored = engine.Get(Keyspace::kMeta, kRegisterKey);
  if (!stored) return std::nullopt;
  const std::string what = std::string(engine.name()) +
                           " store: what this node knows of its cluster's members cannot be read, ";
  const auto state = DecodeRegisterState(*stored);
  if (!state) {
    return std::unexpected(storage::Error{
        storage::Error::Kind::kCorrupt,
        what + state.error() +
            "; start it on an empty data directory, and it joins anew in its own place"});
  }
  if (const auto topology = DecodeTopology(state->chosen.bytes); !topology) {
    return std::unexpected(
        storage::Error{storage::Error::Kind::kNewerFormat, what + topology.error()});
  }
  return *state;
}

void StageMembership(const std::optional<PaxosRegister::State>& state, storage::Engine& engine) {
  if (state) {
    engine.Put(Keyspace::kMeta, kRegisterKey, EncodeRegisterState(*state));
  } else {
    engine.Delete(Keyspace::kMeta, kRegisterKey);
  }
}

FormerMembers LoadFormerMembers(storage::Engine& engine) {
  const auto stored = engine.Get(Keyspace::kMeta, kFormerMembersKey);
  return stored ? FormerMembers::Decode(*stored).value_or(FormerMembers()) : FormerMembers();
}

void StageFormerMembers(const FormerMembers& former, storage::Engine& engine) {
  if (!former.by_address().empty()) {
    engine.Put(Keyspace::kMeta, kFormerMembersKey, former.Encode());
  } else if (engine.Get(Keyspace::kMeta, kFormerMembersKey)) {
    engine.Delete(Keyspace::kMeta, kFormerMembersKey);
  }
}

}  // namespace cartwheel::cluster
