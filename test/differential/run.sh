#!/usr/bin/env bash
# Compares the answers to random requests with those of Apache Kafka. It needs Java 17 and Maven.
#
#   run.sh                             one node of each, 300 sequences of requests
#   run.sh 3 -sequences 50 -seed 7     three nodes of each; the rest goes to the test
set -euo pipefail
cd "$(dirname "$0")"

nodes=1
if [[ ${1:-} =~ ^[0-9]+$ ]]; then
  nodes=$1
  shift
fi
dir=../../out/differential
trap './kafka.sh stop "$dir"' EXIT
addresses=$(./kafka.sh start "$dir" "$nodes")
go test -count=1 -timeout 2h . -kafka "$addresses" "$@"

# Kafka reads auto.create.topics.enable only when it starts, and the other tests need it off.
if [[ $* != *-run* || $* == *FirstUse* ]]; then
  addresses=$(AUTO_CREATE=true ./kafka.sh start "$dir" "$nodes")
  go test -count=1 . -kafka "$addresses" "$@" -run FirstUse
fi
