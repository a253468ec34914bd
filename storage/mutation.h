// Faults planted on purpose, to see that the simulator finds each of them. The simulator plants one
// with --mutation, and tests of worlds of their own do.
//
// They exist only in a build with CARTWHEEL_MUTATIONS. In any other build IsPlanted is constantly
// false, and the compiler drops the faulty code.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace cartwheel {

enum class Mutation : uint8_t {
  kNone,
  kNeverSyncs,            // everysec: the log is never forced to the disk
  kAnswersBeforeSync,     // always: what is not yet on the disk is acknowledged
  kFlushesBeforeLog,      // the base store may have half of a batch that the log lost
  kAnswersFailedCommits,  // what was not stored is acknowledged
  kKeepsActorsAfterLoss,  // after lost writes their dots are given again
  kForgetsNumbers,        // after a start the last numbers are given again
  kIsCompleteAfterLoss,   // R5: who lost data counts to R at once
  kIgnoresReceived,       // R1: a late copy brings back what was removed and forgotten here
  kKeepsRemoved,          // R2: who rebuilds never asks what was removed meanwhile
  kForgetsUnseen,         // R3: a deletion is forgotten before every owner has seen it
  kContextsAreMaxima,     // a context covers all of an actor's writes up to its last
  kSupersedesUnseen,      // a write without a context takes away what its writer never saw
  kCountsWhatItSent,      // W: a copy that is on its way counts as stored
  kCountsOneAsAll,        // R: one answer is enough
  kDropsHintsWhenSent,    // a hint is gone before its target has answered
  kForgetsHints,          // hints of before a start are never delivered
  kDropsNewerHints,       // what was added to a hint while it was under way goes with it
  kForwardsTwice,         // what is asked for again is done again
  kCountsHighestAsAll,    // WAIT: who has an actor's last write is taken to have those before it
  kSkipsAdoption,         // a partition's move goes on whoever has adopted its step
  kSkipsSwitch,           // it goes from the first step straight to the new owners
  kSkipsSource,           // who goes need not have adopted the first step
  kServesPreviousEpoch,   // what is asked under the epoch before is done
  kMixesEpochs,           // answers under two epochs count as of one
  kClosesUnasked,         // an actor is closed while somebody may still bring its writes
  kSupersedesUnread,      // an update takes away what its client has seen and it has not read
  kRunsLateCommands,      // a command is run that its gateway has given up
  kTrustsOwnClock,        // a node removes what has expired by its own clock alone
  kDialsRecordOnly,       // a member is looked for only where the record has it
  kRecordsUnreached,      // a node is recorded where nobody has reached it
  kTwoDecide,             // two members need each other for every change
  kCreatesAlone,          // a node whose disk was lost makes a second cluster while others are down
  kServesAlone,           // a new cluster takes writes before there are W owners
  kLeavesCopiesMissing,   // who joins waits for an operator though there are too few copies
  kStaysHalted,           // moves that were given up do not go on by themselves
  kTrustsCopies,          // a copy of the data that is put back counts as what the last run left
  kIgnoresLaterRuns,      // who hears of later runs of its own takes its data for the latest
  kLetsTwinsIn,           // two processes are one node
  kAnswersTheDead,        // what a process asked that died is answered to the next one
  kSplitsSteps,           // what a transaction wrote reaches other nodes one by one
  kMergesAllItems,        // R1: an item that was removed elsewhere comes back with a copy
  kSharesDots,            // R8: the elements that one command puts have one dot
  kContinuesResetCounts,  // R10: an increment goes into an entry that was reset
  kForgetsCountsEarly,    // R10: a count is forgotten before every owner has its reset
  kTrustsEarlyWords,      // what an owner tells counts before its own writes are here
  kKeepsHidden,           // R12: the first write to a key leaves what has expired
  kPlacesWithoutDots,     // P36: LSET keeps the place of an item, but not its dot
  kSubscribesOnce,        // P41: a client that waits never looks at its keys again
  kWaitsForSilent,        // P41: a client that was woken counts as awake for ever
  kSplitsWithoutContext,  // R7: a part of a page that has no items gets no context
  kMergesIntoCoarser,     // R7: the copy of a page is merged into a larger page
  kSharesRemovalDots,     // R8: a removal has the dot of another item that the command puts
  kTestsLastNumber,       // R8: an interval counts as received with its last number
  kTakesAnyDelta,         // R9: a delta is applied to whatever is here
  kClearsOnlyReceived,    // R11: a deletion leaves the items whose dots were never noted
  kForgetsSweeps,         // R11: a sweep does not go on after a start
  kTellsOnlyLivePages,    // P35: a coordinator is not told of pages that have become empty
  kSkipsChanges,          // P35: a cursor counts changes that are still to come
  kSplitsWithoutHints,    // P11: the parts of a page that is owed are not owed
  kSkipsThirdOwner,       // E1: an entry is released while a late owner has a lease
  kReadsAloneForEver,     // E1: a lease does not end
  kAgesFromAnswer,        // E1: a lease lasts from the grant's arrival, not from the question
  kReadsClockEarly,       // E1: the owner reads the clock before the request
  kConfirmsRebuilding,    // E1: an owner that has lost data grants leases
  kReadsWithoutNews,      // E1: an owner with a lease may lack the dots that the holder names
  kConfirmsAnyEpoch,      // E1: a lease outlasts the seal of a move
  kDecidesUnread,         // L5: the decider may lack writes that the other owners know
  kCountsOneSide,         // L5: one of a move's two majorities is enough
  kSaysNoAtOnce,          // L5: a "no" may rest on what only the decider has
  kHandsOverNoTerm,       // L6: a new team's terms may be below those of the former one
  kKeepsForks,            // L5: versions of earlier terms stay
  kIgnoresLaterTerms,     // L5: a decider that finds a later term in a record goes on
  kVotesAfterLoss,        // L5: an owner that lost its disk counts at once
  kTakesTokensFromClock,  // L6: a token is the time of the decider's clock
  kKeepsReceivedOfLost,   // R5: writes that a damaged disk has lost still count as received
  kKeepsBorrowed,         // a node keeps the records that it has borrowed for one command
  kIgnoresWatch,          // a transaction on several teams looks at no watched key
  kBelievesOldHints,      // R14: a read shows what a stand-in holds and the owners have forgotten
  kCountsBlankStandIns,   // R14: an update rests on a stand-in that knows nothing of the key
  kAnswersWithoutSession,  // P10: a read may lack what its connection has seen
  kShowsDrafts,            // R15: the items of a copy are shown before it has ended
  kKeepsRepairsSecret,     // what read repair and comparisons change is not in the feed
  kShowsOpenKeys,          // D2: repair and reads hand on a decision that is not chosen
  kKeepsPartOfEntry,       // D2: a follower keeps the writes before a delta that does not fit
  kForgetsBeforeImages,    // D2: after a restart an open entry counts as chosen
  kKeepsUndoneReceived,    // D1: the dots of an entry that was taken back still count as received
  kTakesNothingBack,       // D2: a former coordinator keeps the effects of its open entries
  kMovesWithoutHandOver,   // D1: a move ends before the former team has handed over
  kKeepsForeignWritesSecret,  // a follower does not tell of the writes of other coordinators
  kKeepsFirstAttempt,         // E1: a gateway makes a SET again whose first attempt has lasted
  kAppliesAnyEffect,          // a change is made in place whatever items the record has
  kRunsBeforeCaughtUp,        // a coordinator skips its read before it has caught up in its term
  kWritesAtAnyOwner,          // E1: an owner runs a write beside the log instead of relaying it
  kPassesNothingOn,           // a copy from another region stays at the owner that gets it
  kOwesRegionsNothing,        // a copy that cannot go to another region becomes no hint
  kWaitsForNoRegion,          // REGIONS is taken for 1
  kForgetsBeforeRegions,      // a deletion is forgotten once this region's owners have it
  kDecidesOutsideHome,        // every region decides for the whole cluster
  kMovesHomeAtOnce,           // a new home decides before it has the decisions of the former one
  kLogAppliesUnchosen,        // D2: a coordinator applies an entry before it is chosen
  kLogAppliesAtArrival,       // D2: a follower of five applies an entry at once
  kLogRetiresWhenChosen,      // D1: an entry leaves the log before a majority applied it
  kLogAdoptsLongest,          // D1: a candidate adopts the longest log, whatever its term
  kLogAdoptsOwn,              // D1: a candidate keeps its own log
  kLogSkipsCatchUp,           // D1: a new coordinator lacks what its voters have applied
  kLogFollowsOldTerm,         // D2: a follower stores entries against its promise
  kLogSendsUnstored,          // D2: a coordinator sends an entry that it has not stored
  kLogCountsLostOwner,        // D1: an owner that has lost data votes at once
  kLogFollowsAfterLoss,       // D2: an owner that has lost data follows any term
  kLogIgnoresSeal,            // D2: a candidate need not know of a move that is sealed
  kLogHandsOverUnsealed,      // D1: a partition is handed over before its seal is chosen
  kLogKeepsTermAfterMove,     // D1: the new team decides without catching up
  kLogInheritsNoTerm,         // L6: the new team's terms may be below the old team's
  kReadsPastHorizon,     // R16: an owner that a majority has given up counts for R when it is back
  kRestoresPastHorizon,  // R16: a comparison restores what an owner behind the horizon still has
  kRemovesExpiredUnheard,  // an expired collection goes though another region may have lifted that
  kKnowsNoRivals,  // R17: a write removes what has expired, and retracts nothing, in a cut too
  kForwardsOneKeysSession,  // P10: a connection forgets what a forwarded block has written
  kPreparesWithoutHold,     // a spanning block goes on after it has lost a hold
  kCommitsUnderOldTerm,     // a branch outlives its term
  kAnswersWithoutEnding,    // a block that may still commit counts as aborted
  kForgetsBeforeApplied,    // an outcome goes while intents remain
  kReadsPastIntent,         // a read does not wait for an intent
  kAnswersDirtyReads,       // a read shows a write that other owners still lack
  kWritesPastIntent,        // a write does not wait for an intent
  kNoIntentForReadKey,      // a key that a block has only read gets no intent
  kAppliesAnyIntent,        // the intent of an aborted block is applied
  kFreezesUnsettled,        // a moment does not wait for the outcomes of spanning blocks
  kShowsOneFilter,          // the siblings of a Bloom filter are not united
  kSharesArrayPositions,    // two nodes give the same position to new elements of a JSON array
  kOverlooksLateWrites,     // a write that comes during a comparison drops no reported dots
  kDropsReports,            // any change of the ring drops the owners' reports
  kGrantsWithoutMargin,     // E1: a grantor counts no longer than the reader
  kIgnoresEarlierLeases,    // E1: a successor does not wait for the leases of earlier terms
  kForgetsLeasesAtStart,    // E1: an owner that restarts forgets what it has granted
  kKeepsRevokedGrants,      // E1: a grant counts though its question came before a revocation
  kMergesBesideLog,         // E1: the holder does not log what it merges
  kHidesByOwnClock,         // E5: an owner shows an expiry that is in no entry
  kSloppyWithoutRelay,      // E3: only a direct way to a majority counts
  kSloppyAtOnce,            // E3: a gateway does not wait for a majority
  kSkipsValidation,         // E7: a read of several teams is not confirmed
  kPassesOldIntent,         // E7: time alone lets commands pass an intent
  kListsWithoutPattern,     // E7: a block lists keys, and holds no pattern key
  kOrdersNoTeams,           // E9: calls of different teams overlap
  kOvertakesRefused,        // E9: a call runs behind one that was refused
  kOvertakesWaiting,        // E9: a call runs before one that waits
  kFollowsAcrossTerms,      // E9: a call runs in a later term than the one before it
  kResendsBehindLater,      // E9: a call goes again though a later one may have run
  kBatchOvertakes,          // E9: a batch begins while calls are under way
  kReleasesApart,           // E9: the teams of one holder release in any order
  kPassesFlush,             // the intent of a flush holds no key
  kSwitchesWithoutJob,      // a restore switches without a look at the record of its job
  kErasesParcelsInUse,      // a parcel counts as left over while its job goes on
  kEndsJobBeforeSweep,      // a restore gives its job up before the last key is in place
  kSearchesWithoutLease,    // an owner answers a search from whatever it has
  kSearchesStaleIndex,      // a search does not wait for the keys that have changed
  kSearchesUnbuiltIndex,    // nor for the build of its index
  kSearchesAnyEpoch,        // an owner answers for partitions that it has lost during the search
  kSearchesOpenKeys,        // a search shows writes that are not chosen
  kSearchesPastIntent,      // a search misses the writes of a block that has its reply
  kSearchesWhileKeysMove,   // a search goes on while keys get other tags
  kSearchesExpired,         // a document stays until its record is removed
};
inline constexpr auto kMutationNames = std::to_array<std::string_view>({
    "none",
    "never-syncs",
    "answers-before-sync",
    "flushes-before-log",
    "answers-failed-commits",
    "keeps-actors-after-loss",
    "forgets-numbers",
    "is-complete-after-loss",
    "ignores-received",
    "keeps-removed",
    "forgets-unseen",
    "contexts-are-maxima",
    "supersedes-unseen",
    "counts-what-it-sent",
    "counts-one-as-all",
    "drops-hints-when-sent",
    "forgets-hints",
    "drops-newer-hints",
    "forwards-twice",
    "counts-highest-as-all",
    "skips-adoption",
    "skips-switch",
    "skips-source",
    "serves-previous-epoch",
    "mixes-epochs",
    "closes-unasked",
    "supersedes-unread",
    "runs-late-commands",
    "trusts-own-clock",
    "dials-record-only",
    "records-unreached",
    "two-decide",
    "creates-alone",
    "serves-alone",
    "leaves-copies-missing",
    "stays-halted",
    "trusts-copies",
    "ignores-later-runs",
    "lets-twins-in",
    "answers-the-dead",
    "splits-steps",
    "merges-all-items",
    "shares-dots",
    "continues-reset-counts",
    "forgets-counts-early",
    "trusts-early-words",
    "keeps-hidden",
    "places-without-dots",
    "subscribes-once",
    "waits-for-silent",
    "splits-without-context",
    "merges-into-coarser",
    "shares-removal-dots",
    "tests-last-number",
    "takes-any-delta",
    "clears-only-received",
    "forgets-sweeps",
    "tells-only-live-pages",
    "skips-changes",
    "splits-without-hints",
    "nowait",
    "forever",
    "replytime",
    "turnclock",
    "rebuilding",
    "unread-alone",
    "anyepoch",
    "unread",
    "oneside",
    "unconfirmed",
    "hands-over-no-term",
    "forks",
    "later",
    "amnesia",
    "clocks",
    "keeps-received-of-lost",
    "keeps-borrowed",
    "ignores-watch",
    "believes-old-hints",
    "counts-blank-stand-ins",
    "answers-without-session",
    "shows-drafts",
    "keeps-repairs-secret",
    "shows-open-keys",
    "keeps-part-of-entry",
    "forgets-before-images",
    "keeps-undone-received",
    "takes-nothing-back",
    "moves-without-hand-over",
    "keeps-foreign-writes-secret",
    "keeps-first-attempt",
    "applies-any-effect",
    "runs-before-caught-up",
    "writes-at-any-owner",
    "passes-nothing-on",
    "owes-regions-nothing",
    "waits-for-no-region",
    "forgets-before-regions",
    "decides-outside-home",
    "moves-home-at-once",
    "log-applies-unchosen",
    "log-applies-at-arrival",
    "log-retires-when-chosen",
    "log-adopts-longest",
    "log-adopts-own",
    "log-skips-catch-up",
    "log-follows-old-term",
    "log-sends-unstored",
    "log-counts-lost-owner",
    "log-follows-after-loss",
    "log-ignores-seal",
    "log-hands-over-unsealed",
    "log-keeps-term-after-move",
    "log-inherits-no-term",
    "reads-past-horizon",
    "restores-past-horizon",
    "removes-expired-unheard",
    "knows-no-rivals",
    "forwards-one-keys-session",
    "prepares-without-hold",
    "commits-under-old-term",
    "answers-without-ending",
    "forgets-before-applied",
    "reads-past-intent",
    "answers-dirty-reads",
    "writes-past-intent",
    "no-intent-for-read-key",
    "applies-any-intent",
    "freezes-unsettled",
    "shows-one-filter",
    "shares-array-positions",
    "overlooks-late-writes",
    "drops-reports",
    "grants-without-margin",
    "ignores-earlier-leases",
    "forgets-leases-at-start",
    "keeps-revoked-grants",
    "merges-beside-log",
    "hides-by-own-clock",
    "sloppy-without-relay",
    "sloppy-at-once",
    "skips-validation",
    "passes-old-intent",
    "lists-without-pattern",
    "orders-no-teams",
    "overtakes-refused",
    "overtakes-waiting",
    "follows-across-terms",
    "resends-behind-later",
    "batch-overtakes",
    "releases-apart",
    "passes-flush",
    "switches-without-job",
    "erases-parcels-in-use",
    "ends-job-before-sweep",
    "searches-without-lease",
    "searches-stale-index",
    "searches-unbuilt-index",
    "searches-any-epoch",
    "searches-open-keys",
    "searches-past-intent",
    "searches-while-keys-move",
    "searches-expired",
});

#ifdef CARTWHEEL_MUTATIONS
inline constexpr bool kHasMutations = true;
inline Mutation planted_mutation = Mutation::kNone;
inline bool IsPlanted(Mutation mutation) {
  return planted_mutation == mutation;
}
inline void Plant(Mutation mutation) {
  planted_mutation = mutation;
}
#else
inline constexpr bool kHasMutations = false;
constexpr bool IsPlanted(Mutation /*mutation*/) {
  return false;
}
constexpr void Plant(Mutation /*mutation*/) {}
#endif

}  // namespace cartwheel
