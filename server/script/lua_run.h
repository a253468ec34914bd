// One call of a Lua function, which is paused when its time is over.
//
// The function runs in a coroutine. A count hook looks at the stopwatch and yields. Coroutines that
// the script makes itself are yielded from the inside to the outside (sandbox_lua.h). Where Lua
// cannot yield, as in a callback of string.gsub, the script runs on for at most
// kSlicesWithoutPause slices. A function of C that packs values ends after kMostPackingUs.
//
// Invariant: the script cannot catch the error that ends it for its time or its memory.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "resp/reply_writer.h"
#include "server/script/lua_heap.h"
#include "server/script/script_host.h"

struct lua_State;
struct lua_Debug;

namespace cartwheel::server {

class LuaRun {
 public:
  static constexpr int kSlicesWithoutPause = 10;
  static constexpr int64_t kMostPackingUs = 1'000'000;

  LuaRun(LuaHeap& heap, int64_t (*stopwatch_us)()) : heap_(heap), stopwatch_us_(stopwatch_us) {}
  // `call` is a reference to the sandbox's function that calls a script's.
  void Attach(lua_State* lua, int call);

  // Returns the coroutine, to which the caller pushes a function and its arguments.
  lua_State* Prepare(ScriptHost& host);

  enum class Step : uint8_t { kPaused, kReturned, kFailed };
  // At the end, the coroutine's stack holds the first result, or the error, and nothing else.
  Step Continue(int64_t slice_us);

  // Ends a run in any state.
  void End(Step last);

  // Where the script was paused or failed, such as "@user_script:3". Empty if no code of the script
  // was on the stack.
  const std::string& position() const { return position_; }
  // Why the run was ended, or empty if it ended by itself.
  std::string reason() const;

  // The functions that the script calls need the rest.
  lua_State* coroutine() const { return coroutine_; }
  ScriptHost* host() const { return host_; }
  resp::Protocol protocol() const { return protocol_; }
  void set_protocol(resp::Protocol protocol) { protocol_ = protocol; }
  int64_t StopwatchUs() const { return stopwatch_us_(); }
  bool paused() const { return paused_; }
  bool doomed() const { return overdue_ || heap_.exceeded(); }
  // Notes the position of an error.
  void Locate(lua_State* lua);
  // Pauses the script. A function of C has to return the result at once.
  int Pause(lua_State* lua);
  // A coroutine that cannot be yielded was to be paused. Raises an error if that lasts too long.
  void RunOn(lua_State* lua);
  // For functions that call back: Lua does not count how deep its calls are nested in C, and the
  // stack ends soon.
  bool is_deep() const;
  // For functions whose work may grow without a bound. Raises an error if it takes too long.
  void CheckPacking(lua_State* lua);
  // Commands take longer than instructions, so some of them look at the time.
  void AfterCommand(lua_State* lua);
  // Has the next instruction look at the time and the heap. The allocator may call it.
  void TickSoon();

  // What calls of the script need for a moment. The memory is kept between them.
  std::vector<std::string_view> words;
  std::string reply;
  std::string scratch;
  std::vector<size_t> offsets;  // into `scratch`

 private:
  static void OnTick(lua_State* lua, lua_Debug* frame);
  void Tick(lua_State* lua);
  int64_t SliceUs();
  void EndAfter(int64_t most_us, lua_State* lua);
  void NewCoroutine();

  LuaHeap& heap_;
  int64_t (*stopwatch_us_)();
  lua_State* lua_ = nullptr;
  lua_State* coroutine_ = nullptr;
  int coroutine_reference_ = 0;
  int call_ = 0;

  ScriptHost* host_ = nullptr;
  resp::Protocol protocol_ = resp::Protocol::kResp2;
  int64_t slice_us_ = 0;
  std::optional<int64_t> slice_start_us_;
  int commands_ = 0;           // in this slice
  uintptr_t stack_begin_ = 0;  // of this slice
  bool running_ = false;
  bool paused_ = false;
  bool overdue_ = false;
  std::string position_;
};

}  // namespace cartwheel::server
