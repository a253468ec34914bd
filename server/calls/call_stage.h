// The stages of a call at its coordinator, and the order in which they may follow each other.
//
// A call waits in some stages, and passes through the others at once. Each phase (ReadPhase,
// TermPhase, WritePhase) does the work of a stage and returns the next one. Only
// Coordinator::Advance acts on that, so no phase calls back into an earlier one.
#pragma once

#include <cstdint>

namespace cartwheel::server {

enum class CallStage : uint8_t {
  kNew,
  kFollows,      // waits behind an earlier write of its client's pipeline
  kParked,       // waits for work on pages, or behind an earlier call on its keys
  kStart,        // chooses its way: with a term, with a read, or at once
  kAwaitsQuiet,  // waits until no key is open (quiet_queue.h)
  kAskForTerm,
  kAwaitsTerm,
  kHasTerm,
  kRead,
  kAwaitsReads,
  kHasRead,
  kAwaitsCopy,  // waits for a write that its client has seen in another region
  kRun,         // its operation runs on this node's replica
  kBlockIsReady,
  kBlockRuns,
  kWriteSlice,  // writes one slice of the copy of a large collection
  kAwaitsSlice,
  kHasWritten,  // it ends, and its reply waits in PendingWrites
  kHasReply,    // it ends, and its reply leaves
};

constexpr bool MayFollow(CallStage stage, CallStage next) {
  using enum CallStage;
  const auto is = [next](auto... stages) { return ((next == stages) || ...); };
  // A decision that has lost its term asks again, or starts again as a plain write.
  const bool has_lost_term = is(kAskForTerm, kStart);
  switch (stage) {
    case kNew: return is(kFollows, kStart, kBlockIsReady, kHasReply);
    case kFollows: return is(kParked);
    case kParked: return is(kStart, kWriteSlice);
    case kStart: return is(kParked, kAskForTerm, kRead, kRun);
    case kAwaitsQuiet: return is(kStart, kHasRead);
    case kAskForTerm: return is(kAwaitsTerm, kHasTerm, kStart, kHasReply);
    case kAwaitsTerm: return is(kHasTerm, kStart, kHasReply);
    case kHasTerm:
      return has_lost_term || is(kParked, kAwaitsQuiet, kRead, kRun, kBlockIsReady, kHasReply);
    case kRead: return is(kAwaitsQuiet, kAwaitsReads, kHasReply);
    case kAwaitsReads: return is(kHasRead);
    case kHasRead:
      return has_lost_term ||
             is(kParked, kAwaitsQuiet, kRead, kAwaitsCopy, kRun, kBlockIsReady, kHasReply);
    case kAwaitsCopy: return is(kRead);
    case kRun: return has_lost_term || is(kAwaitsQuiet, kRead, kWriteSlice, kHasWritten, kHasReply);
    case kBlockIsReady: return has_lost_term || is(kAwaitsQuiet, kBlockRuns, kHasReply);
    case kBlockRuns: return is(kAskForTerm, kRead, kHasWritten, kHasReply);
    case kWriteSlice: return is(kParked, kWriteSlice, kAwaitsSlice, kHasReply);
    case kAwaitsSlice: return is(kWriteSlice, kHasReply);
    case kHasWritten:
    case kHasReply: return false;
  }
  return false;
}

}  // namespace cartwheel::server
