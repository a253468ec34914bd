#!/bin/bash
# The architecture's rules and the house rules that a compiler does not check.
#   tests/tidy.sh              checks the tree; prints rule, file and line of every breach
#   tests/tidy.sh --self-test  plants one breach of each rule in a scratch tree and fails unless it is reported
set -uo pipefail
here=$(cd "$(dirname "$0")" && pwd)

# rule % files (regex on the path) % files excepted (regex, - for none) % what must not match (extended regex)
rules() {
  cat <<'RULES'
resp-includes%^resp/%-%^#include "(storage|cluster|server|tests)/
resp-standard-library-only%^resp/%-%^#include <[a-z_]*(\.h|/)
storage-includes%^storage/%-%^#include "(resp|cluster|server|tests)/
cluster-includes%^cluster/%-%^#include "(resp|server|tests)/
server-includes%^server/%-%^#include "tests/
uv-only-in-uv-files%^(resp|storage|cluster|server)/%^server/shell/uv_%^#include <uv\.h>
lmdb-only-in-lmdb-files%^(resp|storage|cluster|server)/%^storage/lmdb_%^#include <lmdb\.h>
spdlog-only-in-the-log%^(resp|storage|cluster|server)/%^server/text/log\.cc%^#include <spdlog/
roaring-only-in-sets%^(resp|storage|cluster|server)/%^(cluster/record/received_dots|server/search/document_set)\.cc%^#include <roaring/
openssl-only-in-digests%^(resp|storage|cluster|server)/%^(cluster/record/context_token|cluster/base/mac|server/script/sha1|server/features/backup/s3_store|server/tls/.*)\.cc%^#include <openssl/
lua-only-in-scripts%^(resp|storage|cluster|server)/%^server/script/%^#include <(lua|lj)
lzf-only-in-lzf%^(resp|storage|cluster|server)/%^server/ops/lzf\.cc%^#include <(liblzf/)?lzf\.h>
cluster-has-no-clock%^cluster/%-%<chrono>|<ctime>|<time\.h>|std::chrono|clock_gettime\(|gettimeofday|[^_a-z]time\(
cluster-has-no-entropy%^cluster/%-%<random>|std::random|getrandom|[^_a-z]s?rand\(
cluster-has-no-threads%^cluster/%-%<(thread|mutex|atomic|future|condition_variable|stop_token)>|std::(thread|jthread|mutex|atomic)
cluster-has-no-sockets%^cluster/%-%<(sys/socket|netinet/.*|arpa/.*|unistd)\.h>
server-clock-only-in-the-shell%^server/%^server/(shell/uv_[a-z_]*|main|text/log)\.cc%<chrono>|std::chrono|clock_gettime\(|gettimeofday|[^_a-z]time\(
own-random-numbers%^(resp|storage|cluster|server|tests)/.*\.(cc|h)$%-%std::[a-z_]*_distribution|std::(mt19937|default_random_engine|random_device)|[^_a-z]s?rand\(
no-exceptions%^(resp|storage|cluster|server)/.*\.(cc|h)$%-%(^|[^a-z_])(throw[ ;(]|catch \(|try \{)
no-shared-ptr%^(resp|storage|cluster|server)/%^server/(text/log\.cc|client/pending_input\.h|calls/long_arguments\.(h|cc)|calls/local_calls\.cc)%std::(shared_ptr|make_shared|weak_ptr)
numbers-by-from-chars%^(resp|storage|cluster|server)/%^server/text/text\.cc%[^_a-z](atoi|atol|atoll|atof|strtol|strtoll|strtoul|strtoull|strtod|stoi|stol|stoll|stoul|stoull|stod|stof|sscanf)\(
no-unsafe-strings%^(resp|storage|cluster|server|tests)/.*\.(cc|h)$%-%[^_a-z](strcpy|strcat|sprintf|vsprintf|gets)\(
clang-refuses-stable-algorithms%^(resp|storage|cluster|server|tests)/.*\.(cc|h)$%-%(stable_sort|stable_partition|inplace_merge)\(
no-code-for-release-0.3%^(storage|cluster|server)/%-%Release03|release_03|MaySpan\(
one-way-for-each-command%^(cluster|server)/.*\.(cc|h)$%-%UpdatingKeys|KeyLines|ScriptChain|are_calm|KeepOrderBehind|PendingExec|IsAllWellAtHome|TakeFromStream
one-place-chooses-the-way%^server/%^server/calls/(call_plan\.(h|cc)|router\.cc)%CallWay::
the-row-knows-the-command%^server/%^server/table/%(\.|->)(handler|parse) [=!]= [A-Z]|[cC]ommand(\.|->)(name|group) [=!]=|[cC]ommand [=!]= &k
no-leftovers%^(resp|storage|cluster|server|tests)/.*\.(cc|h)$%-%(^|[^A-Za-z_])(TODO|FIXME|XXX|HACK)([^A-Za-z_]|$)
tests-do-not-sleep%^tests/.*\.(cc|h)$%^tests/(process|bench)/%sleep_for|sleep_until|[^_a-z]u?sleep\(|nanosleep
tests-open-no-ports%^tests/.*\.(cc|h)$%^tests/(process|bench)/%<sys/socket\.h>|<netinet/|<hiredis/
no-machine-paths%.%^tests/tidy\.sh$%/work/|/root/|/home/[a-z]
RULES
}

# The sub-folders of a top folder, from the lowest to the highest: a file includes nothing of a folder behind its own.
rooms() {
  cat <<'ROOMS'
cluster base record ring team wire replica members repair decision coordinator
server text json script config tls stats ops table acl client execute search peers calls invoke blocks core features commands watch shell
server/features options key_news search sentinel tags moment job transfer backup oversight
ROOMS
}

# A rule for each folder but the highest, as the others are written.
order_rules() {
  local top room
  while read -r top room; do
    while [[ $room == *' '* ]]; do
      local above=${room#* }
      echo "order-of-$top-${room%% *}%^$top/${room%% *}/%-%^#include \"$top/(${above// /|})/"
      room=$above
    done
  done < <(rooms)
}

# Files in which a rule looks, relative to the root.
list_files() {
  if [[ -d $1/.git || -f $1/.git ]]; then git -C "$1" ls-files -co --exclude-standard
  else (cd "$1" && find . -type f | sed 's,^\./,,'); fi
}

check_tree() {
  local root=$1 status=0 files rule where except pattern hits file
  files=$(list_files "$root" | grep -vE '(^|/)(node_modules|corpus)/|package-lock\.json$|^LICENSE$')
  while IFS='%' read -r rule where except pattern; do
    hits=$(echo "$files" | grep -E "$where" | { [[ $except == - ]] && cat || grep -vE "$except"; } |
      while read -r file; do [[ -f $root/$file ]] && echo "$file"; done |
      (cd "$root" && xargs -r -d '\n' grep -nHIE -- "$pattern"))
    if [[ -n $hits ]]; then
      echo "$hits" | sed "s%^%$rule: %"
      status=1
    fi
  done < <(rules; order_rules)
  for file in $(echo "$files" | grep -E '^(cluster|server)/[^/]*\.(h|cc)$' | grep -vx 'server/main\.cc'); do
    [[ ! -f $root/$file ]] || { echo "in-a-room: $file lies in none of the sub-folders"; status=1; }
  done
  for file in $(echo "$files" | grep -E '^(resp|storage|cluster|server|tests)/.*\.h$'); do
    [[ ! -f $root/$file ]] || grep -q '^#pragma once' "$root/$file" || { echo "pragma-once: $file"; status=1; }
  done
  # A definition begins in the first column, and names its class before the first parenthesis.
  hits=$(echo "$files" | grep -E '^(resp|storage|cluster|server)/.*\.cc$' |
    (cd "$root" && xargs -r -d '\n' grep -soHE '^([A-Za-z][^(=]*[ &*])?[A-Z][A-Za-z]*::~?[A-Za-z_]+\(') |
    sed -E 's,^(([a-z]*)/[^:]*):(.*[ &*])?([A-Za-z]*)::~?[A-Za-z_]+\($,\2::\4 \1,' | sort -u |
    awk '$1 == class { print "one-source-a-class: " $1 " is in " file " and " $2 } { class = $1; file = $2 }')
  [[ -z $hits ]] || { echo "$hits"; status=1; }
  return $status
}

# One line that breaks each rule, in a file the rule looks at: rule % file % text
breaches() {
  cat <<'BREACHES'
resp-includes%resp/x.cc%#include "server/config/config.h"
resp-standard-library-only%resp/x.cc%#include <unistd.h>
storage-includes%storage/x.cc%#include "cluster/base/slot.h"
cluster-includes%cluster/x.cc%#include "server/config/config.h"
server-includes%server/x.cc%#include "tests/server/server_tester.h"
uv-only-in-uv-files%server/x.cc%#include <uv.h>
lmdb-only-in-lmdb-files%storage/x.cc%#include <lmdb.h>
spdlog-only-in-the-log%server/x.cc%#include <spdlog/spdlog.h>
roaring-only-in-sets%cluster/x.cc%#include <roaring/roaring.h>
openssl-only-in-digests%cluster/x.cc%#include <openssl/evp.h>
lua-only-in-scripts%server/x.cc%#include <lua.hpp>
lzf-only-in-lzf%server/x.cc%#include <liblzf/lzf.h>
cluster-has-no-clock%cluster/x.cc%auto now = std::chrono::system_clock::now();
cluster-has-no-entropy%cluster/x.cc%#include <random>
cluster-has-no-threads%cluster/x.cc%#include <thread>
cluster-has-no-sockets%cluster/x.cc%#include <sys/socket.h>
server-clock-only-in-the-shell%server/x.cc%clock_gettime(CLOCK_REALTIME, &time);
own-random-numbers%tests/server/x.cc%std::uniform_int_distribution<int> die(1, 6);
no-exceptions%server/x.cc%  throw 1;
no-shared-ptr%server/x.cc%std::shared_ptr<int> p;
numbers-by-from-chars%server/x.cc%int n = atoi(text);
no-unsafe-strings%server/x.cc%  strcpy(to, from);
clang-refuses-stable-algorithms%cluster/x.cc%  std::ranges::stable_sort(teams);
no-code-for-release-0.3%cluster/x.cc%  if (peer.IsOfRelease03()) return;
one-way-for-each-command%server/x.cc%  if (routing.IsAllWellAtHome()) return;
one-place-chooses-the-way%server/x.cc%  plan.way = CallWay::kByTeam;
the-row-knows-the-command%server/x.cc%  if (command.name == "set") return;
no-leftovers%server/x.cc%// TODO finish
tests-do-not-sleep%tests/server/x.cc%std::this_thread::sleep_for(1s);
tests-open-no-ports%tests/server/x.cc%#include <sys/socket.h>
no-machine-paths%README.md%see /work/main
pragma-once%server/x.h%int x;
one-source-a-class%server/core/x.cc%TWICE
in-a-room%cluster/x.cc%int x;
BREACHES
  # Each folder reaches for the one right above it.
  order_rules | sed -E 's,^([^%]*)%\^([^%]*)%-%\^(#include "[a-z/]*/)\(([a-z_]*).*,\1%\2x.cc%\3\4/x.h",'
}

self_test() {
  local status=0 rule file text scratch seen=0
  while IFS='%' read -r rule file text; do
    scratch=$(mktemp -d)
    mkdir -p "$scratch/$(dirname "$file")"
    if [[ $text == TWICE ]]; then echo 'void Shelf::Fill() {' | tee "$scratch/server/core/y.cc"; else echo "$text"; fi >"$scratch/$file"
    if grep -q "^$rule:" <<<"$(check_tree "$scratch")"; then seen=$((seen + 1))
    else echo "rule $rule did not fire on: $text"; status=1; fi
    rm -rf "$scratch"
  done < <(breaches)
  while IFS='%' read -r rule _; do
    grep -q "^$rule%" <<<"$(breaches)" || { echo "rule $rule has no breach to test it with"; status=1; }
  done < <(rules; order_rules)
  echo "tidy: $seen rules fire"
  return $status
}

if [[ ${1:-} == --self-test ]]; then self_test; else
  check_tree "$(dirname "$here")" && echo "tidy: the rules hold"
fi
