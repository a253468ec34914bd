#include "server/blocks/shared_functions.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/execute/library_format.h"
#include "server/ops/redis_dump.h"
#include "server/peers/node_driver.h"
#include "server/text/log.h"

namespace cartwheel::server {

SharedFunctions::SharedFunctions(storage::Engine& engine, Member& member, BlockRunner& blocks)
    : engine_(engine), member_(member), blocks_(blocks) {
  register_.Load(engine_, kLibraryPrefix, DecodeLibrary);
  Build();
}

std::vector<const LatestValue*> SharedFunctions::EarliestFirst() const {
  std::vector<const LatestValue*> libraries;
  for (const auto& [name, library] : register_.all()) libraries.push_back(&library);
  std::ranges::sort(libraries, [](const auto* a, const auto* b) { return a->IsBefore(*b); });
  return libraries;
}

// All nodes load the libraries in one order, so that they come to the same functions.
void SharedFunctions::Build() {
  is_outdated_ = has_left_out_ = false;
  const auto known = EarliestFirst();
  const bool any = !std::ranges::all_of(known, &LatestValue::is_deleted);
  if (!any && blocks_.engine() == nullptr) return;
  FunctionLibraries& functions = blocks_.MakeEngine().functions();
  functions.Clear();
  for (const LatestValue* const each : known) {
    if (each->is_deleted) continue;
    const auto loaded = functions.Load(each->value, Policy::kReplace, blocks_.host());
    if (!loaded) {
      has_left_out_ = true;
      LogWarning("the library of functions '" + each->name + "' is not loaded: " + loaded.error());
    }
  }
}

// Without code it deletes the library.
void SharedFunctions::Change(const std::string& library, std::optional<std::string_view> code,
                             Now now) {
  const LatestValue changed{.name = library,
                            .time_ms = register_.NextTime(now.unix_ms()),
                            .node = member_.has_peers() ? member_.options().self : cluster::kNoNode,
                            .is_deleted = !code,
                            .value = std::string(code.value_or(""))};
  register_.Put(changed);
  Store();
  for (const auto& [peer, since_ms] : member_.links())
    member_.node().peers().Send(peer, MessageOfLibrary(changed));
}

// The changes go into the turn's batch at once, and are lost with it.
void SharedFunctions::Store() {
  register_.Stage(kLibraryPrefix, [this](const std::string& key, const LatestValue& changed) {
    engine_.Put(storage::Keyspace::kMeta, key, EncodeLibrary(changed));
  });
  register_.MarkStored();
  has_staged_ = true;
  member_.NoteChange();
}

std::expected<std::string, std::string> SharedFunctions::Load(std::string_view code, bool replaces,
                                                              Now now) {
  const auto library = blocks_.MakeEngine().functions().Load(
      code, replaces ? Policy::kReplace : Policy::kAppend, blocks_.host());
  if (!library) return std::unexpected(library.error());
  Change((*library)->name, code, now);
  return (*library)->name;
}

std::expected<void, std::string> SharedFunctions::Restore(std::span<const std::string> codes,
                                                          Policy policy, Now now) {
  FunctionLibraries& functions = blocks_.MakeEngine().functions();
  if (auto restored = functions.Restore(codes, policy, blocks_.host()); !restored) {
    return restored;
  }
  for (const LatestValue* const each : EarliestFirst()) {
    if (!each->is_deleted && !functions.all().contains(each->name))
      Change(each->name, std::nullopt, now);
  }
  for (const std::string& code : codes)
    Change(std::string(ParseLibraryHeader(code)->name), code, now);
  return {};
}

bool SharedFunctions::Delete(std::string_view library, Now now) {
  const std::string name(library);
  if (!blocks_.MakeEngine().functions().Drop(name)) return false;
  Change(name, std::nullopt, now);
  return true;
}

void SharedFunctions::DeleteAll(Now now) {
  std::ignore = Restore({}, Policy::kFlush, now);
}

void SharedFunctions::On(cluster::NodeId from, const cluster::TellLibrary& told, Now /*now*/) {
  if (!register_.Merge(LibraryIn(told))) return;
  told_.insert_or_assign(std::string(told.name), LibraryIn(told));
  Store();
  for (const auto& [peer, since_ms] : member_.links()) {
    if (peer != from) member_.node().peers().SendAnyway(peer, told);
  }
  // While no library is left out, a change that clashes with no name changes no other library.
  if (!is_outdated_ && !has_left_out_ && !blocks_.paused()) {
    FunctionLibraries& functions = blocks_.MakeEngine().functions();
    if (told.is_deleted) return void(functions.Drop(told.name));
    if (functions.Load(told.code, Policy::kReplace, blocks_.host())) return;
  }
  is_outdated_ = true;
  if (!blocks_.paused()) Build();
}

void SharedFunctions::PeerUp(cluster::NodeId peer, Now /*now*/) {
  for (const LatestValue* const each : EarliestFirst())
    member_.node().peers().SendAnyway(peer, MessageOfLibrary(*each));
}

bool SharedFunctions::TellOf(std::string_view function, cluster::NodeId peer) {
  const ScriptEngine* const engine = blocks_.engine();
  if (engine == nullptr) return false;
  for (const auto& [name, library] : engine->functions().all()) {
    if (library.Find(function) == nullptr) continue;
    member_.node().peers().Send(peer, MessageOfLibrary(*register_.Find(name)));
    return true;
  }
  return false;
}

void SharedFunctions::OnBlockEnded() {
  if (is_outdated_) Build();
}

void SharedFunctions::AfterCommit(const storage::Error* failure, Now /*now*/) {
  if (!std::exchange(has_staged_, false)) return;
  if (failure == nullptr) return told_.clear();
  register_.Load(engine_, kLibraryPrefix, DecodeLibrary);
  for (const auto& [name, library] : told_) register_.Merge(library);
  is_outdated_ = true;
  if (!blocks_.paused()) Build();
}

void SharedFunctions::Inspect(Now /*now*/) {
  if (!told_.empty() && engine_.HasRoom()) Store();
}

std::string DumpOfFunctions(const BlockRunner& blocks) {
  std::vector<std::string_view> codes;
  if (const ScriptEngine* const engine = blocks.engine()) {
    for (const auto& [name, library] : engine->functions().all()) codes.push_back(library.code);
  }
  return EncodeFunctionsDump(codes);
}

}  // namespace cartwheel::server
