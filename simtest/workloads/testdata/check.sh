#!/usr/bin/env bash
# Runs the workloads for PostgreSQL, MySQL and Redis on Debian's servers, and that for Kafka on the adapter. They must find
# nothing where a server keeps its promise, find the anomaly where it does not, and name the cause of a mistake in the
# cluster file. Their checks must also fire against the servers and proxies in the folder wrong.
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
  # The workload must also survive faults of names, from its first lookup on.
  { sed '/^warmup:/d; s/[$]{ip}/${name}/' "$files/$1.yaml"; echo 'faults: [dns-outage, new-address, idle-timeout]'; } >"$out/$1.yaml"
  "$sim" sweep "$out/$1.yaml" --seeds "$seeds" --artefacts "out/artefacts/$1-names"
}

# syncs_late makes a server sync periodically with a script for sed. It must then lose only its last seconds.
syncs_late() {
  sed -E "s/(level: ).*/\1[durable-after-3s]/; $2" "$files/$1.yaml" >"$out/$1.yaml"
  "$sim" sweep "$out/$1.yaml" --seeds "$seeds" --artefacts "out/artefacts/$1-late"
}

# fails changes a cluster file with a script for sed, and demands a run that fails with the given words. Further
# arguments are flags of sim run.
fails() {
  local seed report
  sed -E "$2" "$files/$1.yaml" >"$out/$1.yaml"
  for seed in {1..20}; do
    report=$("$sim" run "$out/$1.yaml" --seed "$seed" "${@:4}" 2>&1) && continue
    grep -m1 -F -- "$3" <<<"$report" && return
  done
  echo "$report"
  echo "$1.yaml with $2: no run has failed with \"$3\""
  return 1
}

# notices runs a cluster file of the folder wrong with a flaw and a promise. Each further argument must be part of a
# violation in some run. Without any, a run must pass.
notices() {
  local file=$out/wrong-$1.yaml seed=0 found= words
  sed -E "s/(flaw: ).*/\1[$2]/; s/(level: ).*/\1[\"$3\"]/; s|: (\.\.?/)|: ../../../$files/wrong/\1|g" "$files/wrong/$1.yaml" >"$file"
  [ $# -gt 3 ] || "$sim" run "$file" --seed 1 | tail -n 5
  for words in "${@:4}"; do
    until grep -qF -- "$words" <<<"$found"; do
      ((++seed <= 12)) || { echo "$found"; echo "$1 with the flaw $2 and $3: no run has failed with \"$words\""; return 1; }
      found+=$("$sim" run "$file" --seed "$seed" --json | grep '"message":' || true)
    done
    echo "$1 with the flaw $2 and $3: $words"
  done
}

# notices_writes tries the flaws that all databases can be given.
notices_writes() {
  notices "$1" none serializable
  notices "$1" truncates durable '(damaged) in'
  notices "$1" truncates serializable 'a read of a value that nobody has written'
  notices "$1" doubles durable 'delivered more often than it was added'
  notices "$1" doubles serializable 'a list has a value twice'
  notices "$1" applies-refused durable 'an item was delivered' # that nobody has added, or after a retry too often
  notices "$1" applies-refused serializable 'an aborted read (G1a)'
  notices "$1" loses durable 'an acknowledged item is lost'
  notices "$1" loses serializable 'a committed write is lost'
}

# weaker returns the script that promises more than an isolation level gives.
weaker() {
  echo "s/(level: ).*/\1[$1]/; s/(isolation: ).*/\1[$2]/"
}

check_postgres() {
  passes postgres
  syncs_late postgres 's/-c shared_buffers/-c synchronous_commit=off &/'
  fails postgres "$(weaker serializable repeatable-read)" 'write skew (G2-item)'
  fails postgres "$(weaker snapshot-isolation read-committed)" 'a lost update'
  fails postgres 's/-password secret/-password wrong/' 'password authentication failed'
  notices_writes postgres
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
  notices_writes mysql
}

check_redis() {
  passes redis
  fails redis 's/(level: ).*/\1[durable]/; s/\[always\]/["no"]/' 'an acknowledged item is lost'
  fails redis 's/(level: ).*/\1[linearizable]/; s/\[always\]/["no"]/' 'a committed write is lost'
  fails redis 's/(level: ).*/\1[durable-after-1s]/; s/\[always\]/["no"]/' 'old at the power loss' \
    --schedule "$files/late-power-loss.json"
  fails redis 's/-password secret/-password wrong/' 'WRONGPASS'
  fails redis 's/servers: redis/servers: reddis/' 'no machine is called reddis'
  fails redis 's/-workers 2/-sentinel main -sentinel-password secret/; s/servers: redis/&:6379/' 'the servers must be Sentinels'
  notices_writes redis
  notices redis loses durable-after-1s 'No server has gone down'
  notices redis loses durable 'a table keeps its values'
  notices redis doubles durable 'a table has only what was inserted'
  notices redis keeps-deleted durable 'what was deleted or dropped stays away'
  notices redis standby-keeps-deleted durable 'each standby has the tables of the primary'
  notices redis breaks-tables durable 'each table can be read'
  notices redis breaks-first-keeps-rest durable 'what was deleted or dropped stays away'
  "$sim" sweep "$files/wrong/redis.yaml" --seeds 1..2 | grep -F '{table}' | grep -F 'unknown command' # The sweep lists what it skips.
  notices redis refuses durable
  notices redis refuses strict-serializable
  notices redis fails-reads strict-serializable
  notices redis times-out durable
  notices redis applies-refused-multi serializable 'an aborted read (G1a)'
  notices redis misplaces durable 'nobody has added it'
  notices redis caches linearizable 'a stale read in real time'
  notices redis hides-lists durable 'the primary answers after the faults'
  notices redis standby-stops durable 'a new write reaches every server'
  notices redis standby-lacks-lists durable 'each standby has what the primary has'
  notices redis standby-lacks-registers read-committed 'each standby has what the primary has'
}

check_kafka() {
  local short='s/^settle: .*/settle: 5s\nfaults: none/'
  passes kafka
  fails kafka "$short; s/:9092}/:9093}/" '9093: connect: connection refused'
  fails kafka "$short; s/-workers 1/-replication-factor 4/" 'INVALID_REPLICATION_FACTOR'
  notices kafka none idempotence,groups,transactions
  notices kafka truncates durable 'a record keeps its value'
  notices kafka changes-keys durable 'a record keeps its key'
  notices kafka drops-headers durable 'a record keeps its headers'
  notices kafka shifts-offsets durable 'no two records have the same offset' 'an acknowledged offset holds its record'
  notices kafka skips durable 'readers of committed records skip none'
  notices kafka forgets transactions 'an acknowledged item is lost' 'a record that was read stays at its offset' \
    'a transaction is whole or absent' 'a committed transaction is visible'
  notices kafka doubles idempotence 'no record is stored twice'
  notices kafka reorders idempotence 'items were delivered out of order'
  notices kafka never-acknowledges idempotence 'each record gets an answer'
  notices kafka never-delivers durable 'each partition can be written'
  notices kafka reverses-offsets durable 'an acknowledged item is lost' # clients drop records whose offsets go back
  notices kafka invents-commits groups 'the committed offset of' 'Nobody has taken'
  notices kafka forgets-commits groups 'the group gets to the end of each partition'
  notices kafka shows-aborted transactions 'an aborted transaction is invisible' 'each attempt to add it has failed'
  notices kafka keeps-topics durable 'a deleted topic stays away'
  notices kafka never-fences transactions 'a fenced producer cannot commit'
}

[ ${#workloads[@]} -gt 0 ] || workloads=(postgres mysql redis kafka)
for name in "${workloads[@]}"; do
  "check_$name"
done
