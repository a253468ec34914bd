// The stages of a call at its coordinator, and the order in which they may follow each other.
//
// A call waits in some stages, and passes through the others at once. Each phase (ReadPhase,
// TermPhase, WritePhase) does the work of a stage and returns the next stage. Coordinator::Advance
// then moves the call to that stage, so no phase has to call back into an earlier phase.
#pragma once

#include <cstdint>

namespace cartwheel::server {

enum class CallStage : uint8_t {
  kNew,
  kParked,       // waits for work on a large collection, or behind another read of it
  kStart,        // chooses whether to ask for a term, to read first, or to run at once
  kAwaitsQuiet,  // waits until no key is open (open_key_waiters.h)
  kAwaitsBlock,  // waits for a spanning block that has one of its keys (holds.h)
  kAwaitsLease,  // a read waits one round trip for this owner's lease
  kAskForTerm,
  kAwaitsTerm,  // waits for the term, or for a way to its holder
  kIsRelayed,   // another node runs it
  kHasTerm,
  kRead,
  kAwaitsReads,
  kHasRead,
  kAwaitsCopy,  // waits for another region's copy of a write that its client has seen
  kRun,         // runs its operation on this node's replica
  kBlockIsReady,
  kBlockRuns,
  kWriteSlice,  // writes one slice of a large collection
  kAwaitsSlice,
  kAwaitsWindow,  // waits until its gateway lets the slices go on (window_waits.h)
  kHasWritten,    // has ended; its reply waits in PendingWrites until other nodes have its writes
  kHasReply,      // has ended; its reply is handed on at once
};

constexpr bool MayFollow(CallStage stage, CallStage next) {
  using enum CallStage;
  const auto is = [next](auto... stages) { return ((next == stages) || ...); };
  // A call that has lost its term asks for it again, at once or later, or starts again.
  const bool has_lost_term = is(kAskForTerm, kAwaitsTerm, kStart);
  switch (stage) {
    case kNew: return is(kStart, kBlockIsReady, kHasReply);
    case kParked: return is(kStart, kWriteSlice);
    case kStart:
      return is(kParked, kAwaitsBlock, kAwaitsLease, kAskForTerm, kIsRelayed, kRead, kRun,
                kBlockIsReady, kHasReply);
    case kAwaitsQuiet: return is(kStart, kHasRead);
    case kAwaitsBlock:
    case kAwaitsLease: return is(kStart);
    case kAskForTerm: return is(kAwaitsTerm, kHasTerm, kIsRelayed, kStart, kHasReply);
    case kAwaitsTerm: return is(kAskForTerm);
    case kIsRelayed: return is(kStart, kHasReply);
    case kHasTerm:
      return has_lost_term ||
             is(kParked, kAwaitsQuiet, kRead, kRun, kBlockIsReady, kWriteSlice, kHasReply);
    case kRead: return is(kAwaitsQuiet, kAwaitsBlock, kAwaitsReads, kHasReply);
    case kAwaitsReads: return is(kHasRead);
    case kHasRead:
      return has_lost_term || is(kParked, kAwaitsQuiet, kAwaitsBlock, kRead, kAwaitsCopy, kRun,
                                 kIsRelayed, kBlockIsReady, kHasReply);
    case kAwaitsCopy: return is(kRead);
    case kRun:
      return has_lost_term ||
             is(kAwaitsQuiet, kAwaitsBlock, kRead, kWriteSlice, kHasWritten, kHasReply);
    case kBlockIsReady:
      return has_lost_term || is(kAwaitsQuiet, kAwaitsBlock, kBlockRuns, kHasReply);
    case kBlockRuns: return is(kAskForTerm, kRead, kHasWritten, kHasReply);
    case kWriteSlice:
      return is(kParked, kAskForTerm, kWriteSlice, kAwaitsSlice, kAwaitsWindow, kHasReply);
    case kAwaitsSlice:
    case kAwaitsWindow: return is(kWriteSlice, kHasReply);
    case kHasWritten:
    case kHasReply: return false;
  }
  return false;
}

}  // namespace cartwheel::server
