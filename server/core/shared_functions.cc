#include "server/core/shared_functions.h"

#include <algorithm>
#include <vector>

#include "server/peers/node_driver.h"
#include "server/text/log.h"

namespace cartwheel::server {

SharedFunctions::SharedFunctions(storage::Engine& engine, Member& member, BlockRunner& blocks)
    : member_(member), blocks_(blocks), register_(engine) {
  Build();
}

cluster::NodeId SharedFunctions::self() const {
  return !member_.has_peers() ? cluster::kNoNode : member_.options().self;
}

// The earliest first, so that all nodes come to the same.
void SharedFunctions::Build() {
  is_outdated_ = has_left_out_ = false;
  const auto known = register_.TellAll();
  const bool any = std::ranges::any_of(known, [](const auto& each) { return !each.is_deleted; });
  if (!any && blocks_.engine() == nullptr) return;
  FunctionLibraries& functions = blocks_.MakeEngine().functions();
  functions.Clear();
  for (const cluster::TellLibrary& each : known) {
    if (each.is_deleted) continue;
    const auto loaded = functions.Load(each.code, Policy::kReplace, blocks_.host());
    if (!loaded) {
      has_left_out_ = true;
      LogWarning("the library of functions '" + std::string(each.name) +
                 "' is not loaded: " + loaded.error());
    }
  }
}

void SharedFunctions::Announce(std::string_view library) {
  member_.NoteChange();
  if (!member_.has_peers()) return;
  member_.node().peers().SendToAll(register_.Tell(library));
}

std::expected<std::string, std::string> SharedFunctions::Load(std::string_view code, bool replaces,
                                                              Now now) {
  const auto library = blocks_.MakeEngine().functions().Load(
      code, replaces ? Policy::kReplace : Policy::kAppend, blocks_.host());
  if (!library) return std::unexpected(library.error());
  register_.Load((*library)->name, code, now.unix_ms(), self());
  Announce((*library)->name);
  return (*library)->name;
}

std::expected<void, std::string> SharedFunctions::Restore(std::span<const std::string> codes,
                                                          Policy policy, Now now) {
  FunctionLibraries& functions = blocks_.MakeEngine().functions();
  if (auto restored = functions.Restore(codes, policy, blocks_.host()); !restored) {
    return restored;
  }
  for (const cluster::TellLibrary& each : register_.TellAll()) {
    const std::string name(each.name);
    if (each.is_deleted || functions.all().contains(name)) continue;
    register_.Delete(name, now.unix_ms(), self());
    Announce(name);
  }
  for (const std::string& code : codes) {
    const auto header = ParseLibraryHeader(code);
    register_.Load(header->name, code, now.unix_ms(), self());
    Announce(header->name);
  }
  return {};
}

bool SharedFunctions::Delete(std::string_view library, Now now) {
  const std::string name(library);
  if (!blocks_.MakeEngine().functions().Drop(name)) return false;
  register_.Delete(name, now.unix_ms(), self());
  Announce(name);
  return true;
}

void SharedFunctions::DeleteAll(Now now) {
  std::ignore = Restore({}, Policy::kFlush, now);
}

void SharedFunctions::On(const cluster::TellLibrary& told) {
  if (!register_.Take(told)) return;
  member_.NoteChange();
  // While no library is left out, a change that clashes with no name changes no other library.
  if (!is_outdated_ && !has_left_out_ && !blocks_.paused()) {
    FunctionLibraries& functions = blocks_.MakeEngine().functions();
    if (told.is_deleted) return void(functions.Drop(told.name));
    if (functions.Load(told.code, Policy::kReplace, blocks_.host())) return;
  }
  is_outdated_ = true;
  if (!blocks_.paused()) Build();
}

void SharedFunctions::PeerUp(cluster::NodeId peer) {
  for (const cluster::TellLibrary& each : register_.TellAll()) {
    member_.node().peers().Send(peer, each);
  }
}

bool SharedFunctions::TellOf(std::string_view function, cluster::NodeId peer) {
  const ScriptEngine* const engine = blocks_.engine();
  if (engine == nullptr) return false;
  for (const auto& [name, library] : engine->functions().all()) {
    if (library.Find(function) == nullptr) continue;
    member_.node().peers().Send(peer, register_.Tell(name));
    return true;
  }
  return false;
}

void SharedFunctions::OnBlockEnded() {
  if (is_outdated_) Build();
}

void SharedFunctions::OnCommitFailed() {
  register_.Read();
  is_outdated_ = true;
  if (!blocks_.paused()) Build();
}

}  // namespace cartwheel::server
