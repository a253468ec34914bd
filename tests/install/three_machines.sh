#!/bin/bash
# The installed configuration, with its lines for a cluster uncommented, on three machines: networks of their own.
#   tests/install/three_machines.sh SERVER CONFIGURATION
set -euo pipefail
if [[ $# == 2 ]]; then
  unshare -rnm true || exit 77
  exec unshare -rnm "$0" "$(realpath "$1")" "$(realpath "$2")" inside
fi
work=$(mktemp -d)
trap 'tail ./*.log || true; jobs -p | xargs -r kill; wait; rm -rf "$work"' EXIT
cd "$work"
mount -t tmpfs none /run
ip link add switch type bridge
ip address add 10.0.0.1/24 dev switch
ip link set switch up
for n in 5 6 7; do
  ip netns add machine$n
  ip link add wire$n master switch up type veth peer eth0 netns machine$n
  printf '%s\n' "link set lo up" "address add 10.0.0.$n/24 dev eth0" "link set eth0 up" | ip -n machine$n -batch -
  sed -E "s/^# (bind|requirepass|cluster-join|cluster-secret) /\1 /; /^bind/s/10.0.0.5/10.0.0.$n/" "$2" > $n.conf
  ip netns exec machine$n "$1" $n.conf --dir "$work/$n" > $n.log &
done
export REDISCLI_AUTH=a-long-password
for _ in {1..600}; do
  [[ $(redis-cli -h 10.0.0.5 INFO dynamo 2>&1) != *min_copies:3* ]] || break
  sleep 0.1
done
[[ $(redis-cli -h 10.0.0.5 DYN.QUORUM W 3 SET greeting hello) == OK ]]
[[ $(ip netns exec machine7 redis-cli GET greeting) == hello ]]
[[ $(redis-cli -h 10.0.0.5 CLUSTER RING) == *10.0.0.7:6379@16379* ]]
