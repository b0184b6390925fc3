#!/usr/bin/env bash
# Prints for how long Kafka's clients wait after each fault, on Lockstep and on Apache Kafka, in virtual time.
#
#   test/whole/gaps.sh                                 the table of docs/reference/performance.md
#   test/whole/gaps.sh -systems lockstep -rows kill    a part of it; -help has all flags
#   SOURCE=../older test/whole/gaps.sh                 with the adapter of another checkout
#
# It fails if a gap of Lockstep is too long. The logs stay in out/_gaps/runs. It needs a JDK, Maven, and pip for /usr/bin/python3.
set -euo pipefail
source=$(realpath "${SOURCE:-$(dirname "${BASH_SOURCE[0]}")/../..}")
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

out=$PWD/out/_gaps # because of the underscore, ./... does not include the programs there
here=test/whole/gaps
kafka=4.3.2

set_up() {
  mkdir -p "$out"
  for system in lockstep kafka; do
    cat "$here/$system.yaml" "$here/clients.yaml" | sed "s|SOURCE|$source|" >"$out/$system.yaml"
  done
  go build -o "$out/" ./cmd/sim
  go -C "$here" build -o "$out/" ./table
  mvn -q -B -f test/clients/java dependency:copy-dependencies -DoutputDirectory="$out/jars" \
    -DincludeArtifactIds=kafka-clients,slf4j-api,slf4j-simple,snappy-java
  javac -cp "$out/jars/*" -d "$out/classes" "$here/Client.java"
  /usr/bin/python3 -m pip install -q --upgrade --no-compile --target "$out/python" -r test/clients/confluent-kafka/requirements.txt
  if ! [[ " $* " =~ -systems[\ =]lockstep\  ]] && ! [[ -f $out/kafka/kafka_2.13-$kafka.jar && -f $out/kafka/classes.jsa ]]; then
    sh examples/apachekafka/install.sh "$kafka" "$out/kafka"
  fi
}

set_up "$@" >&2
exec "$out/table" "$@"
