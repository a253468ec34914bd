// Loads and stores what a node knows of its membership, in the keyspace kMeta. The entry "register"
// has the state of the register, encoded as register_codec.h says. A node without that entry is in
// no cluster. The entry "former" lists the former members (former_members.h).
#pragma once

#include <expected>
#include <optional>

#include "cluster/members/former_members.h"
#include "cluster/members/paxos_register.h"
#include "storage/engine.h"

namespace cartwheel::cluster {

inline constexpr std::string_view kRegisterKey = "register";

// Returns the stored state, or nullopt if there is none. Fails if the state is damaged or was
// written by a later release: a voter that forgot its promises could break them.
std::expected<std::optional<PaxosRegister::State>, storage::Error> LoadMembership(
    storage::Engine& engine);

// Writes the state into the engine's pending batch. If `state` is nullopt, deletes the entry.
void StageMembership(const std::optional<PaxosRegister::State>& state, storage::Engine& engine);

// Returns an empty list if the entry is missing or cannot be read. That does little harm: a former
// member that misses this node still asks at this node's address by itself.
FormerMembers LoadFormerMembers(storage::Engine& engine);
// Writes the list into the engine's pending batch. If the list is empty, deletes the entry.
void StageFormerMembers(const FormerMembers& former, storage::Engine& engine);

}  // namespace cartwheel::cluster
