#!/bin/bash
# A warning stops a developer's build, and does not stop a user's:  tests/warnings.sh COMPILER
set -euo pipefail
root=$(realpath "$(dirname "$0")/..")
scratch=$(realpath "$(mktemp -d)")
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
fail() { echo "$1"; exit 1; }
compiler=$1
compile() { "$root/.ci/compile" "$compiler" -Wall -Werror -o "$1.o" -c "$1.cc" 2> log; }
echo 'int Clean() { return 0; }' > clean.cc
echo 'int Warns() { int unused; return 0; }' > warns.cc
echo 'int Wrong() { return missing; }' > wrong.cc

! CARTWHEEL_WARNED='' compile warns || fail "a warning does not stop a developer's build"
export CARTWHEEL_WARNED=$scratch/warned
compile clean
compile warns || fail "a warning stops a user's build"
grep -q unused log || fail "the user does not see the warning"
[[ $(< warned) == "$scratch/warns.o" ]] || fail "a developer's build would make these objects again: $(< warned)"
! compile wrong || fail "an error does not stop a user's build"

# The command that builds is the one of a dry run that locks the build directory.
drops() { env -u CARTWHEEL_WARNED -u MAKEFLAGS make -n -C "$root" "$1" | grep 'flock 9' | grep -c build/warned; }
for target in run cluster install optimized package; do
  [[ $(drops "$target") == 0 ]] || fail "make $target builds as for a developer"
done
[[ $(drops test) == 1 ]] || fail "make test keeps objects that were compiled with warnings"
