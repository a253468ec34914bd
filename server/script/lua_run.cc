#include "server/script/lua_run.h"

#include <algorithm>

#include <lua.hpp>

#include "server/script/interpreter.h"

namespace cartwheel::server {
namespace {

// About 50 us of simple instructions: far below a slice, and the stopwatch costs little.
constexpr int kTickInstructions = 10'000;
constexpr int kCommandsPerLook = 8;

constexpr size_t kMostStackBytes = 2 << 20;  // a thread has 8 MB, unless told otherwise

constexpr size_t kKeptBytes = 1 << 20;  // of a buffer, for the next script

uintptr_t StackPosition() {
  return reinterpret_cast<uintptr_t>(__builtin_frame_address(0));
}

// The first function from the top that has lines: neither C nor the sandbox has.
std::string PositionOn(lua_State* lua) {
  lua_Debug frame;
  for (int level = 0; lua_getstack(lua, level, &frame) == 1; ++level) {
    lua_getinfo(lua, "Sl", &frame);
    if (frame.currentline <= 0) continue;
    return std::string(frame.source) + ":" + std::to_string(frame.currentline);
  }
  return {};
}

}  // namespace

void LuaRun::Attach(lua_State* lua, int call) {
  lua_ = lua;
  call_ = call;
  NewCoroutine();
  lua_sethook(lua_, OnTick, LUA_MASKCOUNT, kTickInstructions);
}

void LuaRun::NewCoroutine() {
  if (coroutine_ != nullptr) luaL_unref(lua_, LUA_REGISTRYINDEX, coroutine_reference_);
  coroutine_ = lua_newthread(lua_);
  coroutine_reference_ = luaL_ref(lua_, LUA_REGISTRYINDEX);
}

lua_State* LuaRun::Prepare(ScriptHost& host) {
  host_ = &host;
  protocol_ = resp::Protocol::kResp2;
  position_.clear();
  lua_rawgeti(coroutine_, LUA_REGISTRYINDEX, call_);
  return coroutine_;
}

LuaRun::Step LuaRun::Continue(int64_t slice_us) {
  // A coroutine that was paused by the hook gets no values.
  const int arguments = paused_ ? 0 : lua_gettop(coroutine_) - 1;
  slice_us_ = slice_us;
  slice_start_us_.reset();
  commands_ = 0;
  paused_ = false;
  heap_.Bound();
  stack_begin_ = StackPosition();
  running_ = true;
  const int status = lua_resume(coroutine_, arguments);
  running_ = false;
  heap_.Unbound();
  if (status == LUA_YIELD) return Step::kPaused;
  // Lua itself fails if there is no memory for the call.
  const bool returned = status == 0 && lua_toboolean(coroutine_, 1) != 0;
  if (status == 0) lua_remove(coroutine_, 1);
  lua_settop(coroutine_, 1);
  return returned ? Step::kReturned : Step::kFailed;
}

void LuaRun::End(Step last) {
  for (std::string* text : {&reply, &scratch}) {
    if (text->capacity() > kKeptBytes) std::string().swap(*text);
  }
  if (offsets.capacity() * sizeof(size_t) > kKeptBytes) std::vector<size_t>().swap(offsets);
  host_ = nullptr;
  paused_ = false;
  overdue_ = false;
  heap_.Forgive();
  // What a paused coroutine has on its stack cannot be taken off.
  if (last == Step::kPaused || lua_status(coroutine_) != 0) {
    NewCoroutine();
  } else {
    lua_settop(coroutine_, 0);
  }
}

void LuaRun::Locate(lua_State* lua) {
  position_ = PositionOn(lua);
}

std::string LuaRun::reason() const {
  if (heap_.exceeded()) {
    return "the script needs more memory than the limit of " + std::to_string(heap_.limit()) +
           " bytes";
  }
  if (overdue_) {
    return "the script ran for too long inside of one function, where it cannot be paused";
  }
  return {};
}

void LuaRun::OnTick(lua_State* lua, lua_Debug* /*frame*/) {
  Interpreter::Of(lua).run().Tick(lua);
}

void LuaRun::Tick(lua_State* lua) {
  if (!running_) return;                                       // the engine calls the sandbox
  lua_sethook(lua, OnTick, LUA_MASKCOUNT, kTickInstructions);  // AfterCommand may have changed it
  Interpreter::Of(lua).PaceCollector();
  if (heap_.is_crowded()) {
    lua_gc(lua, LUA_GCCOLLECT, 0);
    heap_.NoteCollected();
  }
  // A coroutine inside of this one has been paused: the sandbox is about to pause this one.
  if (paused_) return;
  if (SliceUs() < slice_us_) return;
  if (lua_isyieldable(lua) == 0) return RunOn(lua);
  Locate(lua);
  Pause(lua);
}

int LuaRun::Pause(lua_State* lua) {
  paused_ = true;
  return lua_yield(lua, 0);
}

// Since the first look of the slice: most scripts end before they need one.
int64_t LuaRun::SliceUs() {
  const int64_t now_us = stopwatch_us_();
  if (!slice_start_us_) slice_start_us_ = now_us;
  return now_us - *slice_start_us_;
}

void LuaRun::RunOn(lua_State* lua) {
  paused_ = false;
  EndAfter(kSlicesWithoutPause * slice_us_, lua);
}

bool LuaRun::is_deep() const {
  return running_ && stack_begin_ - StackPosition() > kMostStackBytes;
}

void LuaRun::CheckPacking(lua_State* lua) {
  EndAfter(std::max(kMostPackingUs, slice_us_), lua);
}

void LuaRun::EndAfter(int64_t most_us, lua_State* lua) {
  if (SliceUs() < most_us) return;
  overdue_ = true;
  lua_pushliteral(lua, "the script is ended");
  lua_error(lua);
}

void LuaRun::TickSoon() {
  lua_sethook(lua_, OnTick, LUA_MASKCOUNT, 1);
}

void LuaRun::AfterCommand(lua_State* lua) {
  if (++commands_ % kCommandsPerLook != 0 || SliceUs() < slice_us_) return;
  lua_sethook(lua, OnTick, LUA_MASKCOUNT, 1);
}

}  // namespace cartwheel::server
