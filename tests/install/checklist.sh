#!/bin/bash
# Follows the checklist of docs/security.md on three nodes, in a network of its own.
#   tests/install/checklist.sh SERVER
set -eu
if [[ $# == 1 ]]; then
  unshare -rn true || exit 77
  exec unshare -rn "$0" "$(realpath "$1")" "$(realpath "$(dirname "$0")/../../docs/security.md")"
fi
ip link set lo up
page=$2
work=$(mktemp -d)
trap 'tail ./*.log || true; jobs -p | xargs -r kill; wait; rm -rf "$work"' EXIT
cd "$work"

# blocks FIRST LAST
blocks() { awk -v a="$1" -v z="$2" '/```$/ { on = 0 } on; /```sh/ { n++; on = n >= a && n <= z }' "$page"; }

NODES="127.0.0.2 127.0.0.3 127.0.0.4"
eval "$(blocks 1 4)" 2> openssl.out
for node in $NODES; do "$1" "$node.conf" > "$node.log" & done
eval "$(blocks 5 5 | head -n 1)"
for node in $NODES; do
  for _ in {1..600}; do
    as admin CLUSTER INFO | grep -q known_nodes:3 && as shop SET shop:0 x | grep -q OK && break
    sleep 0.1
  done
  eval "$(blocks 5 5)"
  as admin CLUSTER SLOTS | grep -qx 6379
done
