// Runs atomic blocks (scripts and transactions) on this node's replica. One block runs at a time,
// and no other command comes between its commands.
//
// The changes of a block gather in its KeyView. The caller writes them afterwards, all in one
// commit. A script that has run for lua-time-limit is paused, so that the server can run a turn.
// Resume then gives the script another slice of time.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <forward_list>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/base/slot.h"
#include "cluster/wire/client_news.h"
#include "server/blocks/block_program.h"
#include "server/blocks/block_session.h"
#include "server/client/clients.h"
#include "server/execute/block.h"
#include "server/execute/database_swap.h"
#include "server/execute/executor.h"
#include "server/execute/key_view.h"
#include "server/invoke/invoker.h"
#include "server/script/script_engine.h"
#include "server/text/now.h"

namespace cartwheel::server {

// Returns the error that other commands get while a long script or function runs.
std::string_view BusyError(bool is_function);
// Returns the error of SCRIPT KILL, or of FUNCTION KILL, or nullopt if that may kill the script.
std::optional<std::string> WhyNotKill(const cluster::LongScript& script, bool function);

class BlockRunner final : ScriptHost {
 public:
  struct Options {
    cluster::Database database = 0;
    resp::Protocol protocol = resp::Protocol::kResp2;
    // In a cluster: the keys that are up to date in this replica. nullopt if all are.
    std::optional<std::span<const cluster::KeyRef>> keys;
    // In a cluster: whether a further key is up to date too.
    std::function<bool(const cluster::KeyRef&)> is_up_to_date{};

    std::function<bool()> has_all_keys{};  // all are up to date, so the block may list them
    bool may_pause = true;              // otherwise a script that runs too long ends with an error
    std::optional<std::string> user{};  // nullopt for a user that may do everything
    SessionId caller = 0;
    cluster::NodeId gateway = cluster::kNoNode;  // in a cluster: the node of its client
    Lane lane{};
    Concurrency concurrency = Concurrency::kNone;
    bool no_touch = false;
    bool tracks_reads = false;  // as in cluster::Forward
  };
  struct Ended {
    // Has Status::kSpans if the block needs keys of another team, and kRetry if it needs a paused
    // key. The block has done nothing then.
    Reply reply;
    bool is_error_counted = false;      // the reply is a command's error that was already counted
    std::vector<StoredKey> undeclared;  // the keys that the block used besides Options::keys
    // One of these keys may be out of date in this replica. So the caller drops the reply and the
    // changes, brings the keys up to date, and runs the block again.
    bool must_run_again = false;
  };

  // All arguments must outlive this object.
  BlockRunner(const BlockSession::Parts& parts, cluster::Replica& replica, Executor& executor);
  ~BlockRunner() override;

  // Run begins a block, with `args` in the form of EVAL (block.h). Resume continues a paused one.
  // Both return nullopt if the block is paused instead of finished.
  std::optional<Ended> Run(const Command& command, Args args, const Options& options, Now now);
  std::optional<Ended> Resume();
  // SWAPDB within the block that runs. Returns the error text if it has changed nothing.
  std::expected<void, std::string> Swap(DatabasePair pair);

  // ---- after the end of a block

  const KeyView& view() const { return view_; }
  // Discards the block's gathered changes, and releases the keys that it holds.
  void ForgetView() { view_.Clear(); }
  // On a node without peers: writes the block's changes to the replica, and frees the view.
  void WriteAlone(Now now);
  // In a cluster: sends the messages that the block has published.
  void Publish(Now now) { block_.Publish(now); }

  // ---- a paused script

  struct Paused {
    std::string name;
    std::vector<std::string> command;
    int64_t began_us = 0;  // monotonic
    bool is_function = false;
    cluster::NodeId gateway = cluster::kNoNode;
  };
  bool paused() const { return paused_; }
  const Paused& paused_block() const { return what_; }
  cluster::LongScript long_script() const;
  // Kills the paused script and discards its changes, or returns the error why it cannot.
  // `function` is true for FUNCTION KILL and false for SCRIPT KILL; each kills only its own kind.
  std::optional<std::string> Kill(bool function);

  // ---- Lua

  // Returns the Lua engine, or nullptr if MakeEngine has not created it yet.
  ScriptEngine* engine() const { return engine_.get(); }
  ScriptEngine& MakeEngine();
  // Returns the ScriptHost that is needed to load a library of functions.
  ScriptHost& host() { return *this; }

 private:
  enum class State : uint8_t { kEnded, kPaused };

  void Call(Args args, resp::Protocol protocol, std::string& reply) override;
  std::optional<bool> MayCall(Args args) override { return block_.MayCall(args); }
  void Log(ScriptLogLevel level, std::string_view text) override { BlockSession::Log(level, text); }

  std::optional<Ended> TakeEnded(State state);
  void Fail(std::string_view error);
  State RunScript(const Command& command, Args args);
  State RunTransaction(const Command& command, Args args);
  State RunSwap(Args args);
  State Abandon(std::string_view error);
  bool TakeOtherKeys(const BlockProgram& program);
  void CallQueued(const BlockProgram::Line& line, cluster::Database& database, std::string& reply);
  State End(ScriptEngine::State state);
  std::string WhyNotCall(const Command* command, Args args);
  std::string WhyNotKeys(const Command& command, Args args);
  bool ReadsUntrackedKey(const Command& command, Args args);
  bool TakeKey(const cluster::KeyRef& ref);
  bool TakeAllKeys();
  void Span();
  void Refuse(const Failure& refusal);
  bool IsUnchanged(const ForwardedTransaction::Watched& watched);

  const Config& config_;
  cluster::Replica& replica_;
  Executor& executor_;
  Invoker& invoker_;
  Clients& clients_;
  Telemetry& telemetry_;
  const Member& member_;
  std::unique_ptr<ScriptEngine> engine_;
  StoredArgs stored_{executor_.tagging()};
  BlockSession block_;
  Session& session_ = block_.session();

  // The state of the running block.
  KeyView view_;
  Options options_;
  Now now_;
  int64_t began_us_ = 0;              // by Telemetry's stopwatch
  bool overdue_ = false;              // a script in the transaction ran too long, and was ended
  bool has_written_through_ = false;  // some of the block's changes are in the replica already
  bool paused_ = false;
  std::optional<Failure> refusal_;  // why the block cannot run here and now
  Paused what_;
  Ended ended_;
  // Its keys, declared or not. This is filled when a script needs it.
  boost::unordered_flat_set<cluster::KeyRef, KeyHash> known_keys_;
  std::forward_list<std::string> undeclared_names_;  // `known_keys_` points into these
  std::set<std::string, std::less<>> tracked_;  // with `tracks_reads`: the script's declared keys
  std::vector<size_t> key_indexes_;             // scratch, reused
};

}  // namespace cartwheel::server
