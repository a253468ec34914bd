#!/bin/bash
# Plants each fault, one for each core at a time, and prints the first seed that found it; fails when one survives 250 seeds of five nodes,
# 1,500 of one (five hide what a single one does wrong, and a torn flush is rare) and 250 of five whose owners change.
# Those of moves are looked for in the small world of one partition that moves. That acknowledgements of two epochs are
# not added up is a precaution: nothing has found what goes wrong without. Nor has any of some 500 seeds found what comes
# of actors that are closed unasked, which would take hints that outlive the loss of a disk between members that are all
# linked: tests/cluster/repair/actor_retirement_test.cc makes that, and fails. That two processes are one node is made with real ones:
# tests/process/copies_test.cc.
#   [ONLY="MUTATION ..."] tests/sim/mutations.sh SIMULATE [OPTION ...]
set -uo pipefail
simulate=$1
shift

look_for() {  # a mutation, and the options
  local mutation=$1 runs run options found
  shift
  case $mutation in
    mixes-epochs | closes-unasked | lets-twins-in) return 0 ;;
    # It takes a client that has seen more than the node where its update is decided: 700 seeds of five nodes met none.
    # tests/server/core/given_up_test.cc makes one. And a disk that went back whole is nearly always found out by its own
    # writes as well: tests/cluster/replica/runs_test.cc looks at the word of the others alone.
    supersedes-unread | ignores-later-runs) return 0 ;;
    # Its nodes have no addresses: tests/cluster/members/membership_places_test.cc looks for these.
    dials-record-only | records-unreached | two-decide) return 0 ;;
    # The next client looks at its keys after five seconds anyway: tests/server/core/waiting_test.cc sees the delay.
    waits-for-silent) return 0 ;;
        # tests/server/calls/second_attempt_test.cc plants this one.
    keeps-first-attempt) return 0 ;;
    log-fences-no-0.3) runs=('--order --nodes 3 --seeds 600') ;;
    log-*) runs=('--log --seeds 20000') ;;
    splits-without-* | merges-into-coarser | shares-removal-dots | tests-last-number | takes-any-delta | \
      clears-only-received | forgets-sweeps | tells-only-live-pages | skips-changes) runs=('--pages --seeds 3000') ;;
    # 400 seeds met none of these. LoneReadRule and DecisionRule in tests/server/calls/ plant them.
    replytime | rebuilding | later) return 0 ;;
    nowait | forever | turnclock | unread* | anyepoch | leaver | hands-over-no-term | \
      oneside | unconfirmed | forks | amnesia | clocks) runs=('--locks --seeds 3000') ;;
    shows-open-keys | keeps-part-of-entry | forgets-before-images | keeps-undone-received | takes-nothing-back | \
      moves-without-hand-over | keeps-foreign-writes-secret)
      runs=('--order --nodes 3 --seeds 300' '--order --nodes 5 --seeds 300' '--locks --seeds 3000') ;;
    serves-previous-epoch | skips-* | answers-the-dead) runs=('--small-moves --jobs 2 --seeds 4000') ;;
    keeps-received-of-lost | keeps-borrowed | ignores-watch | believes-old-hints | counts-blank-stand-ins | \
      answers-without-session | shows-drafts) runs=('--model --seeds 500') ;;
    runs-before-caught-up | writes-at-any-owner) runs=('--model --nodes 3 --seeds 500') ;;
    passes-nothing-on | owes-regions-nothing | waits-for-no-region | forgets-before-regions | decides-outside-home | \
      moves-home-at-once) runs=('--regions --seeds 500') ;;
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
    found=$("$simulate" --mutation "$mutation" --until-broken "${options[@]}" 2>/dev/null | grep -m1 '^BROKEN')
    [[ -z $found ]] || break
  done
  printf '%-26s %s\n' "$mutation" "${found:-SURVIVES}" | cut -c1-160
  [[ -n $found ]]
}

"$simulate" --mutation none --seeds 50 --jobs "$(nproc)" "$@" || { echo "it breaks without any"; exit 1; }
export simulate
export -f look_for
# shellcheck disable=SC2016
xargs -n 1 <<< "${ONLY:-$("$simulate" --list-mutations)}" | xargs -P "$(nproc)" -I {} bash -c 'look_for "$@"' - {} "$@"
