#!/bin/bash
# Plants each fault of storage/mutation.h, and prints the seed or the test that finds it. Fails if one survives.
# The directory TESTS has the test programs.
#   [ONLY="MUTATION ..."] tests/sim/mutations.sh SIMULATE TESTS [OPTION ...]
set -uo pipefail
simulate=$1
tests=$2
shift 2

# Prints the program, and how the names of its tests begin, for a fault that seeds meet too seldom, or never.
test_of() {
  case $1 in
    supersedes-unread) echo server GivenUp ;;
    subscribes-once | waits-for-silent) echo server WaitingInACluster ;;
    prepares-without-hold | commits-under-old-term | answers-without-ending | forgets-before-applied | \
      passes-old-intent | lists-without-pattern | reads-past-intent | writes-past-intent | no-intent-for-read-key | applies-any-intent) echo server Spanning ;;
    passes-flush) echo server Spanning.NoReadOrListingShowsAPartOfAFlush ;;
    believes-old-hints) echo server StandIns.AnOldHintIsNotShown ;;
    counts-blank-stand-ins | forwards-one-keys-session) echo server StandIns.AConnection ;;
    keeps-borrowed) echo server BorrowingByAStandIn ;;
    follows-across-terms) echo server LinesAtTheirNode ;;
    releases-apart) echo server TeamsOfOneHolder ;;
    turnclock) echo server LoneRead ;;
    keeps-part-of-entry) echo server Clusters/OpenEntries ;;
    keeps-foreign-writes-secret) echo server ChoiceOfCoordinator ;;
    hands-over-no-term | moves-home-at-once | amnesia | keeps-revoked-grants | rebuilding | anyepoch) echo cluster TeamOfThree ;;
    ignores-earlier-leases | forgets-leases-at-start) echo cluster LeaseOfCutOwner ;;
    skips-source) echo cluster Moves ;;
    oneside) echo cluster MovingWrite ;;
    forks) echo cluster Container ;;
    splits-steps) echo cluster Peers ;;
    keeps-removed) echo cluster AntiEntropyTest ;;
    overlooks-late-writes) echo cluster LateValue ;;
    drops-reports) echo cluster TombstoneCollectorTest ;;
    closes-unasked) echo cluster ActorRetirementTest ;;
    trusts-own-clock) echo cluster ClusterClockTest ;;
    trusts-copies) echo cluster RunMark ;;
    ignores-later-runs) echo cluster RunsTest ;;
    waits-for-no-region) echo cluster RegionWaits ;;
  esac
}

look_in_seeds() {  # a mutation, and the options
  local mutation=$1 runs run options
  shift
  case $mutation in
    log-*) runs=('--log --seeds 20000') ;;
    splits-without-* | merges-into-coarser | shares-removal-dots | tests-last-number | takes-any-delta | \
      clears-only-received | forgets-sweeps | tells-only-live-pages | skips-changes) runs=('--pages --seeds 3000') ;;
    unread-alone | unconfirmed | clocks | skips-adoption | moves-without-hand-over)
      runs=('--locks --seeds 3000') ;;
    shows-open-keys | forgets-before-images | keeps-undone-received | takes-nothing-back) runs=('--order --nodes 3 --seeds 1000') ;;
    serves-previous-epoch | skips-switch | answers-the-dead) runs=('--small-moves --seeds 4000') ;;
    keeps-received-of-lost | ignores-watch | answers-without-session | shows-drafts) runs=('--model --seeds 500') ;;
    nowait | forever | unread | grants-without-margin | \
      writes-at-any-owner | hides-by-own-clock) runs=('--exact --nodes 3 --seeds 1000') ;;
    merges-beside-log | sloppy-*) runs=('--exact --nodes 5 --seeds 500') ;;
    skips-validation | orders-no-teams | overtakes-* | resends-behind-later | batch-overtakes)
      runs=('--pipelines --nodes 5 --seeds 1000') ;;
    runs-before-caught-up) runs=('--model --nodes 3 --seeds 500') ;;
    shows-one-filter | shares-array-positions) runs=('--regions --seeds 100') ;;
    passes-nothing-on | owes-regions-nothing | forgets-before-regions | decides-outside-home) runs=('--regions --seeds 500') ;;
    *-past-horizon | removes-expired-unheard | knows-no-rivals) runs=('--absence --seeds 300') ;;
    answers-dirty-reads | freezes-unsettled) runs=('--spanning --nodes 5 --seeds 200') ;;
    switches-without-job | erases-parcels-in-use) runs=('--restore --nodes 3 --seeds 300') ;;
    searches-*) runs=('--search --nodes 5 --seeds 300' '--search --nodes 3 --seeds 300') ;;
    ends-job-before-sweep) runs=('--restore --nodes 1 --seeds 1000' '--restore --nodes 3 --seeds 500') ;;
    applies-any-effect) runs=('--nodes 3 --seeds 250') ;;
    keeps-repairs-secret) runs=('--feed --nodes 5 --seeds 100') ;;
    creates-alone | serves-alone | leaves-copies-missing | stays-halted) runs=('--birth --seeds 400') ;;
    merges-all-items | shares-dots | continues-reset-counts | forgets-counts-early | trusts-early-words | keeps-hidden | \
      places-without-dots | ignores-received | forgets-unseen) runs=('--items --seeds 1000') ;;
    never-syncs | answers-before-sync | flushes-before-log | answers-failed-commits) runs=("$* --nodes 1 --seeds 6000") ;;
    *) runs=("$* --nodes 5 --seeds 250" "$* --nodes 1 --seeds 1500" "$* --nodes 5 --seeds 250 --moves") ;;
  esac
  for run in "${runs[@]}"; do
    read -ra options <<< "$run"
    "$simulate" --mutation "$mutation" --until-broken "${options[@]}" 2> /dev/null | grep -m1 '^BROKEN' && return
  done
}

look_for() {  # the same
  local program suite found
  read -r program suite < <(test_of "$1")
  case $1 in
    # The tests below plant these themselves.
    replytime | later | keeps-first-attempt | dials-record-only | records-unreached | two-decide) return 0 ;;
    # The first is a precaution, and nothing has found what goes wrong without it. tests/process/copies_test.cc has the second.
    mixes-epochs | lets-twins-in) return 0 ;;
  esac
  if [[ -n $suite ]]; then
    found=$("$tests/${program}_tests" --plant="$1" --gtest_filter="$suite*" 2>&1 | grep -m1 '^\[  FAILED')
  else
    found=$(look_in_seeds "$@")
  fi
  printf '%-28s %4d s  %s\n' "$1" $SECONDS "${found:-SURVIVES}" | cut -c1-160
  [[ -n $found ]]
}

"$simulate" --mutation none --seeds 50 --jobs "$(nproc)" "$@" || { echo "it breaks without any"; exit 1; }
for program in server cluster; do
  "$tests/${program}_tests" --gtest_brief=1 --gtest_filter='*IsMutated*:*.TheWorldFinds*' || exit
done
export simulate tests
export -f test_of look_in_seeds look_for
# shellcheck disable=SC2016
xargs -n 1 <<< "${ONLY:-$("$simulate" --list-mutations)}" | xargs -P "$(nproc)" -I {} bash -c 'look_for "$@"' - {} "$@"
