#!/usr/bin/env bash
# Runs the workloads for PostgreSQL, MySQL and Redis on Debian's servers, and that for Kafka on the adapter. They must find
# nothing where a server keeps its promise, find the anomaly where it does not, and name the cause of a mistake in the
# cluster file.
#
#   simtest/workloads/testdata/check.sh SIM [SEEDS [WORKLOAD...]]
set -euo pipefail
sim=$(realpath "$1") seeds=${2:-1..6} workloads=("${@:3}")
cd "$(dirname "${BASH_SOURCE[0]}")/../../.."
files=simtest/workloads/testdata
out=out/workloads/changed # as deep as the originals, for their relative paths
mkdir -p "$out"

passes() {
  "$sim" sweep "$files/$1.yaml" --seeds "$seeds" --artefacts "out/artefacts/$1"
}

# fails changes a cluster file with a script for sed, and demands a run that fails with the given words.
fails() {
  local seed report
  sed -E "$2" "$files/$1.yaml" >"$out/$1.yaml"
  for seed in {1..20}; do
    report=$("$sim" run "$out/$1.yaml" --seed "$seed" 2>&1) && continue
    grep -m1 -F -- "$3" <<<"$report" && return
  done
  echo "$report"
  echo "$1.yaml with $2: no run has failed with \"$3\""
  return 1
}

# weaker returns the script that promises more than an isolation level gives.
weaker() {
  echo "s/(level: ).*/\1[$1]/; s/(isolation: ).*/\1[$2]/"
}

check_postgres() {
  passes postgres
  fails postgres "$(weaker serializable repeatable-read)" 'write skew (G2-item)'
  fails postgres "$(weaker snapshot-isolation read-committed)" 'a lost update'
  fails postgres 's/-password secret/-password wrong/' 'password authentication failed'
}

check_mysql() {
  if [ ! -x out/mariadb/usr/sbin/mariadbd ]; then
    rm -rf out/mariadb
    sh -eu test/realbugs/install/mariadb.sh 10.11 "$PWD/out/mariadb"
  fi
  passes mysql
  # The locks of a transaction whose connection was silenced must not block the final read.
  "$sim" run "$files/mysql.yaml" --schedule "$files/silence.json"
  fails mysql "$(weaker snapshot-isolation '""')" 'a lost update'
}

check_redis() {
  passes redis
  fails redis 's/(level: ).*/\1[durable]/; s/\[always\]/["no"]/' 'an acknowledged item is lost'
  fails redis 's/(level: ).*/\1[linearizable]/; s/\[always\]/["no"]/' 'a committed write is lost'
  fails redis 's/-password secret/-password wrong/' 'WRONGPASS'
  fails redis 's/servers: redis/servers: reddis/' 'no machine is called reddis'
  fails redis 's/-workers 2/-sentinel main -sentinel-password secret/; s/servers: redis/&:6379/' 'the servers must be Sentinels'
}

check_kafka() {
  local short='s/^settle: .*/settle: 5s\nfaults: none/'
  passes kafka
  fails kafka "$short; s/:9092}/:9093}/" '9093: connect: connection refused'
  fails kafka "$short; s/-workers 1/-replication-factor 4/" 'INVALID_REPLICATION_FACTOR'
}

[ ${#workloads[@]} -gt 0 ] || workloads=(postgres mysql redis kafka)
for name in "${workloads[@]}"; do
  "check_$name"
done
