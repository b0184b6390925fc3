#!/usr/bin/env bash
# Runs Apache Kafka on loopback for the differential test. It needs Java 17 and Maven.
#
#   kafka.sh start DIR [NODES]    starts 1 node, or 3, with empty logs, and prints their addresses
#   kafka.sh stop DIR             stops them
#
# PORT is the first port to use. Each node takes four: for clients, for the other nodes, and for the listeners
# SECOND and PARTIAL. Node 3 lacks the last one. With AUTO_CREATE=true, topics are created on first use.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
command=${1:?start or stop}
dir=${2:?the directory for the jars, logs and process ids}

stop() {
  for file in "$dir"/*.pid; do
    [ -e "$file" ] || continue
    pid=$(cat "$file")
    kill -9 "$pid" 2>/dev/null || true # the last of three nodes would wait minutes for a quorum
    while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
    rm -f "$file" # another stop may have been faster
  done
}

if [ "$command" = stop ]; then
  stop
  exit
fi

nodes=${3:-1}
port=${PORT:-29310}
mkdir -p "$dir"
dir=$(cd "$dir" && pwd)
stop
rm -rf "$dir"/node-*
if [ ! -d "$dir/lib" ]; then
  mvn -q -B -f "$here/pom.xml" dependency:copy-dependencies -DoutputDirectory="$dir/lib.new" >&2
  mv "$dir/lib.new" "$dir/lib"
fi

java=(java -Xmx400m -XX:+UseSerialGC -Dorg.slf4j.simpleLogger.defaultLogLevel=warn -cp "$dir/lib/*")
voters= addresses=
for n in $(seq "$nodes"); do
  voters+=${voters:+,}$n@127.0.0.1:$((port + nodes + n - 1))
  addresses+=${addresses:+,}127.0.0.1:$((port + n - 1))
done
for n in $(seq "$nodes"); do
  home=$dir/node-$n
  mkdir "$home"
  more=SECOND://127.0.0.1:$((port + 2 * nodes + n - 1))
  [ "$n" = 3 ] || more+=,PARTIAL://127.0.0.1:$((port + 3 * nodes + n - 1))
  # The test compares what a client can see, so the defaults that differ on purpose are set to the
  # values of this project. Topics are not created by accident.
  cat >"$home/properties" <<P
process.roles=broker,controller
node.id=$n
broker.rack=zone-$n
replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
controller.quorum.voters=$voters
listeners=PLAINTEXT://127.0.0.1:$((port + n - 1)),CONTROLLER://127.0.0.1:$((port + nodes + n - 1)),$more
advertised.listeners=PLAINTEXT://127.0.0.1:$((port + n - 1)),${more//127.0.0.1/localhost}
controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SECOND:PLAINTEXT,PARTIAL:PLAINTEXT
log.dirs=$home/data
auto.create.topics.enable=${AUTO_CREATE:-false}
default.replication.factor=$nodes
auto.leader.rebalance.enable=false
controller.quorum.append.linger.ms=0
log.cleaner.dedupe.buffer.size=4194304
log.cleaner.backoff.ms=1000
offsets.retention.check.interval.ms=1000
offsets.topic.replication.factor=$nodes
transaction.abort.timed.out.transaction.cleanup.interval.ms=200
transaction.state.log.num.partitions=6
transaction.state.log.min.isr=1
transaction.state.log.replication.factor=$nodes
P
  "${java[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAQ -c "$home/properties" >"$home/format" 2>&1
  "${java[@]}" kafka.Kafka "$home/properties" >"$home/log" 2>&1 &
  echo $! >"$dir/$n.pid"
done
for n in $(seq "$nodes"); do
  until grep -qs "" "$dir/node-$n/data/meta.properties" && (: >"/dev/tcp/127.0.0.1/$((port + n - 1))") 2>/dev/null; do
    kill -0 "$(cat "$dir/$n.pid")" || { tail "$dir/node-$n/log" >&2; exit 1; }
    sleep 0.2
  done
done
echo "$addresses"
