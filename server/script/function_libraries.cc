#include "server/script/function_libraries.h"

#include <algorithm>
#include <set>
#include <utility>

#include <lua.hpp>

#include "server/script/script_error.h"
#include "server/text/text.h"
#include "storage/check.h"

namespace cartwheel::server {

FunctionLibraries::FunctionLibraries(size_t max_memory_bytes, int64_t (*stopwatch_us)())
    : max_memory_bytes_(max_memory_bytes), stopwatch_us_(stopwatch_us) {}

bool FunctionLibraries::InAnyCase::operator()(std::string_view a, std::string_view b) const {
  return std::ranges::lexicographical_compare(a, b, {}, Lower, Lower);
}

std::unique_ptr<Interpreter> FunctionLibraries::NewInterpreter() const {
  return std::make_unique<Interpreter>(Interpreter::Purpose::kFunctions, max_memory_bytes_,
                                       stopwatch_us_);
}

std::expected<const FunctionLibrary*, std::string> FunctionLibraries::Load(std::string_view code,
                                                                           Policy policy,
                                                                           ScriptHost& host) {
  auto header = ParseLibraryHeader(code);
  if (!header) return std::unexpected(std::move(header).error());
  if (policy == Policy::kAppend && libraries_.contains(header->name)) {
    return std::unexpected("Library '" + header->name + "' already exists");
  }
  auto library = Compile(code, host);
  if (!library) return std::unexpected(std::move(library).error());
  ByName added;
  added.emplace(header->name, *std::move(library));
  if (auto checked = CheckNames(added, policy); !checked) {
    Release(added.begin()->second);
    return std::unexpected(std::move(checked).error());
  }
  Install(std::move(added), policy);
  return &libraries_.find(header->name)->second;
}

std::expected<void, std::string> FunctionLibraries::Restore(std::span<const std::string> codes,
                                                            Policy policy, ScriptHost& host) {
  ByName added;
  std::expected<void, std::string> result;
  for (const std::string& code : codes) {
    auto library = Compile(code, host);
    if (!library) {
      result = std::unexpected(std::move(library).error());
      break;
    }
    std::string name = library->name;
    if (added.contains(name)) {
      Release(*library);
      result = std::unexpected("Library " + name + " already exists");
      break;
    }
    added.emplace(std::move(name), *std::move(library));
  }
  if (result) result = CheckNames(added, policy);
  if (!result) {
    for (const auto& [name, library] : added) Release(library);
    return result;
  }
  Install(std::move(added), policy);
  return {};
}

std::expected<FunctionLibrary, std::string> FunctionLibraries::Compile(std::string_view code,
                                                                       ScriptHost& host) {
  auto header = ParseLibraryHeader(code);
  if (!header) return std::unexpected(std::move(header).error());
  FunctionLibrary library{.name = std::move(header->name), .code = std::string(code)};
  auto registered = Register(code.substr(header->bytes), library, host);
  if (registered && library.functions.empty()) {
    registered = std::unexpected("No functions registered");
  }
  if (!registered) {
    Release(library);
    return std::unexpected(std::move(registered).error());
  }
  return library;
}

// Runs the code, which registers the functions.
std::expected<void, std::string> FunctionLibraries::Register(std::string_view code,
                                                             FunctionLibrary& library,
                                                             ScriptHost& host) {
  if (interpreter_ == nullptr) interpreter_ = NewInterpreter();
  const auto chunk = interpreter_->Compile(code, "@user_function");
  if (!chunk) return std::unexpected("Error compiling function: " + chunk.error());
  LuaRun& run = interpreter_->run();
  storage::Check(run.host() == nullptr, "no function runs while a library is loaded");
  lua_State* lua = run.Prepare(host);
  lua_rawgeti(lua, LUA_REGISTRYINDEX, *chunk);
  interpreter_->SetLoading(&library);
  const LuaRun::Step step = run.Continue(kMostLoadingUs);
  interpreter_->SetLoading(nullptr);

  std::string error;
  if (step == LuaRun::Step::kPaused) {
    error = "ERR FUNCTION LOAD timeout";
  } else if (step == LuaRun::Step::kFailed) {
    error = run.doomed() ? "ERR " + run.reason() : ReadError(lua).text;
  }
  run.End(step);
  interpreter_->Release(*chunk);
  interpreter_->Tidy();
  if (error.empty()) return {};
  return std::unexpected("Error registering functions: " + error);
}

std::expected<void, std::string> FunctionLibraries::CheckNames(const ByName& added,
                                                               Policy policy) const {
  // The functions of the libraries that are replaced, and then those that come.
  std::set<std::string_view, InAnyCase> going;
  std::set<std::string_view, InAnyCase> coming;
  for (const auto& [name, library] : added) {
    const auto present = libraries_.find(name);
    if (present == libraries_.end()) continue;
    if (policy == Policy::kAppend) return std::unexpected("Library " + name + " already exists");
    for (const ScriptFunction& function : present->second.functions) going.insert(function.name);
  }
  for (const auto& [name, library] : added) {
    for (const ScriptFunction& function : library.functions) {
      const bool stays = policy != Policy::kFlush && functions_.contains(function.name) &&
                         !going.contains(function.name);
      if (stays || !coming.insert(function.name).second)
        return std::unexpected("Function " + function.name + " already exists");
    }
  }
  return {};
}

void FunctionLibraries::Install(ByName added, Policy policy) {
  if (policy == Policy::kFlush) {
    while (!libraries_.empty()) Drop(libraries_.begin()->first);
  }
  for (const auto& [name, library] : added) Drop(name);
  for (const auto& [name, library] : added) {
    for (const ScriptFunction& function : library.functions) functions_[function.name] = &function;
  }
  libraries_.merge(added);  // the libraries stay where they are in memory
}

bool FunctionLibraries::Drop(std::string_view name) {
  const auto found = libraries_.find(name);
  if (found == libraries_.end()) return false;
  for (const ScriptFunction& function : found->second.functions) functions_.erase(function.name);
  Release(found->second);
  libraries_.erase(found);
  return true;
}

void FunctionLibraries::Clear() {
  functions_.clear();
  libraries_.clear();
  interpreter_.reset();
}

void FunctionLibraries::Release(const FunctionLibrary& library) {
  for (const ScriptFunction& function : library.functions) {
    interpreter_->Release(function.function);
  }
}

const ScriptFunction* FunctionLibraries::Find(std::string_view function) const {
  const auto found = functions_.find(function);
  return found == functions_.end() ? nullptr : found->second;
}

}  // namespace cartwheel::server
