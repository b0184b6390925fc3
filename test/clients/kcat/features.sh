#!/usr/bin/env bash
# Uses each feature of kcat once, and prints whether it works. ../doc.go describes the arguments and the
# features.
set -uo pipefail
servers=$2 data=$3-data shared=$3-group group=$3-classic
work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; rm -rf "$work"' EXIT

# use NAME FUNCTION prints the last line of what the function has written if it fails.
use() {
  local reason=
  if ! "$2" >"$work/out" 2>&1; then
    cat "$work/out" >&2
    reason=$(tail -n 1 "$work/out" | tr -d '"\\' | tr '\t' ' ')
    reason=${reason:-failed without a message}
  fi
  printf '{"feature": "%s", "reason": "%s"}\n' "$1" "$reason"
}

# same WANT GOT compares two texts.
same() { [ "$1" = "$2" ] || { echo "got $2, want $1"; return 1; }; }

# last prints the newest record of the data topic in a format of kcat.
last() { kcat -b "$servers" -t "$data" -p 0 -C -o -1 -c 1 -q -f "$1"; }

produce() {
  printf value | kcat -b "$servers" -t "$data" -p 0 -P -k key -H header=text || return
  same "key value header=text" "$(last '%k %s %h')"
}

compression() {
  local codec
  for codec in gzip snappy lz4 zstd; do
    printf "written with $codec" | kcat -b "$servers" -t "$data" -p 0 -P -z "$codec" || return
    same "written with $codec" "$(last %s)" || return
  done
}

idempotence() {
  local before after
  before=$(last %o)
  seq 100 | kcat -b "$servers" -t "$data" -p 0 -P -X enable.idempotence=true || return
  after=$(last %o)
  same 100 "$((after - before))"
}

# first OFFSET ISOLATION prints the first value that a reader of the data topic gets, from an offset on.
first() { timeout 60 kcat -b "$servers" -t "$data" -p 0 -C -o "$1" -c 1 -q -f %s -X isolation.level="$2"; }

# A producer is killed in its transaction. The next one with its id aborts that transaction, and commits another.
transactions() {
  local producer=(kcat -b "$servers" -t "$data" -p 0 -P -m 60 -X transactional.id="$shared") offset written
  offset=$(($(last %o) + 1))
  mkfifo "$work/input"
  "${producer[@]}" <>"$work/input" & # this input never ends
  printf 'aborted\n%.0s' {1..1000} >"$work/input" # many lines, because kcat reads whole blocks
  written=$(first "$offset" read_uncommitted)
  kill -KILL $!
  wait $!
  same aborted "$written" || return
  printf committed | timeout 120 "${producer[@]}" || return
  same committed "$(first "$offset" read_committed)"
}

by_time() {
  printf later | kcat -b "$servers" -t "$data" -p 0 -P || return
  same "$data [0] offset $(last %o)" "$(kcat -b "$servers" -Q -t "$data:0:$(last %T)")"
}

# Two members share a topic. Then a third one continues at their offsets.
in_group() {
  local member n=0
  for member in one two; do
    kcat -b "$servers" -G "$group" -X auto.offset.reset=earliest -u -f '%s\n' "$shared" >"$work/$member" 2>"$work/$member.log" &
  done
  # Each round writes to both partitions, until each member has read a record of this round.
  until grep -qx "$n" "$work/one" 2>/dev/null && grep -qx "$n" "$work/two"; do
    n=$((n + 1))
    [ "$n" -lt 200 ] || { echo "the members have not shared the partitions"; return 1; }
    echo "$n" | kcat -b "$servers" -t "$shared" -p 0 -P && echo "$n" | kcat -b "$servers" -t "$shared" -p 1 -P || return
    sleep 1
  done
  kill $(jobs -p) # on SIGTERM, kcat commits its offsets and leaves the group
  wait
  echo next | kcat -b "$servers" -t "$shared" -p 0 -P || return
  same next "$(timeout 120 kcat -b "$servers" -G "$group" -c 1 -q -f %s "$shared")"
}

cluster() { same 3 "$(kcat -b "$servers" -L | grep -c '^  broker ')"; }

use produce produce
use compression compression
use idempotence idempotence
use transactions transactions
use time by_time
use group in_group
use cluster cluster
