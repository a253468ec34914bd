// Runs atomic blocks, scripts and transactions, on this node's replica. One runs at a time, and no
// other command comes between its commands.
//
// The changes of a block gather in its KeyView. The caller makes them afterwards, all in one
// commit. A script that has run for lua-time-limit is paused: the server goes on with everything
// else, and Resume gives the script another slice of time.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/client/clients.h"
#include "server/core/access_control.h"
#include "server/core/invoker.h"
#include "server/core/room.h"
#include "server/execute/block.h"
#include "server/execute/executor.h"
#include "server/execute/key_view.h"
#include "server/script/script_engine.h"
#include "server/text/now.h"

namespace cartwheel::server {

inline constexpr std::string_view kNoMatchingScript =
    "NOSCRIPT No matching script. Please use EVAL.";
inline constexpr std::string_view kNoSuchFunction = "ERR Function not found";

class BlockRunner final : ScriptHost {
 public:
  struct Options {
    cluster::Database database = 0;
    resp::Protocol protocol = resp::Protocol::kResp2;
    // In a cluster: the keys that are up to date in this replica. nullopt if all are.
    std::optional<std::span<const cluster::KeyRef>> keys;
    bool may_pause = true;              // otherwise a script that runs too long ends with an error
    std::optional<std::string> user{};  // nullopt for a user that may do everything
    SessionId caller = 0;
  };
  struct Ended {
    Reply reply;
    bool is_error_counted = false;  // the reply is the error of one of the block's commands
    // Keys that the block used, and that may be out of date in this replica. If there are any, the
    // block must run again with them, and its reply and changes count for nothing.
    std::vector<std::string> missing;
  };

  // All arguments outlive it.
  BlockRunner(const Config& config, cluster::Replica& replica, Executor& executor, Invoker& invoker,
              Clients& clients, Telemetry& telemetry, AccessControl& access, Room& room);
  ~BlockRunner() override;

  // The arguments are as block.h says. Both return nullopt if the block is paused.
  std::optional<Ended> Run(const Command& command, Args args, const Options& options, Now now);
  std::optional<Ended> Resume();

  // ---- after the end of a block

  const KeyView& view() const { return view_; }
  // Frees the view, and the keys that it holds.
  void ForgetView() { view_.Clear(); }
  // On a node without peers: makes the changes of the view, and frees it.
  void WriteAlone(Now now);
  // In a cluster: sends the messages that the block has published.
  void Publish(Now now);

  // ---- a paused script

  struct Paused {
    std::string name;
    std::vector<std::string> command;
    int64_t began_us = 0;  // monotonic
    bool is_function = false;
  };
  bool paused() const { return paused_; }
  const Paused& paused_block() const { return what_; }
  // Returns the error with which other commands are refused meanwhile.
  std::string_view WhyBusy() const;
  // Ends the script so that nothing of it happens, or returns why it cannot. FUNCTION KILL ends
  // only a `function`, and SCRIPT KILL only a script.
  std::optional<std::string> Kill(bool function);

  // ---- Lua

  // Returns nullptr until the first script.
  ScriptEngine* engine() const { return engine_.get(); }
  ScriptEngine& MakeEngine();
  // For loading libraries of functions.
  ScriptHost& host() { return *this; }

 private:
  enum class State : uint8_t { kEnded, kPaused };

  void Call(Args args, resp::Protocol protocol, std::string& reply) override;
  std::optional<bool> MayCall(Args args) override;
  void Log(ScriptLogLevel level, std::string_view text) override;

  std::optional<Ended> TakeEnded(State state);
  void FindUser();
  void Fail(std::string_view error);
  State RunScript(const Command& command, Args args);
  State RunTransaction(Args args);
  State Abandon(std::string_view error);
  void TakeOutput(std::string& reply);
  void CallQueued(Args args, std::string& reply);
  State End(ScriptEngine::State state);
  std::string WhyNotRun(const ScriptFlags& flags, bool read_only);
  ScriptEngine::State BeginScript(const Command& command, Args args, const BlockArgs& parts,
                                  int64_t slice_us, std::string& error);
  std::string WhyNotCall(const Command* command, Args args);
  std::string WhyNotKeys(const Command& command, Args args);
  bool IsUnchanged(const ForwardedTransaction::Watched& watched);
  void Defer(Args args, resp::Protocol protocol, std::string& reply);

  const Config& config_;
  cluster::Replica& replica_;
  Executor& executor_;
  Invoker& invoker_;
  Clients& clients_;
  Telemetry& telemetry_;
  AccessControl& access_;
  Room& room_;
  std::unique_ptr<ScriptEngine> engine_;
  Session session_;  // runs the commands of every block

  // The block that runs.
  KeyView view_;
  Options options_;
  Now now_;
  int64_t began_us_ = 0;  // by the stopwatch
  bool read_only_ = false;
  bool allows_oom_ = false;
  bool overdue_ = false;              // a script in the transaction ran too long, and was ended
  bool has_written_through_ = false;  // some of its changes are in the replica already
  bool paused_ = false;
  Paused what_;
  Ended ended_;
  std::vector<std::vector<std::string>> published_;  // its PUBLISH commands
  std::vector<size_t> key_indexes_;                  // scratch, reused
};

}  // namespace cartwheel::server
