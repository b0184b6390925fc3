#!/usr/bin/env bash
# Sweeps other-clients.yaml, in which Kafka's Java client and librdkafka use the adapter.
#
#   test/whole/other-clients.sh 1..100 [FLAGS]
#
# The flags are those of sim sweep. It needs a JDK, Maven, and pip for /usr/bin/python3.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

seeds=${1:?usage: test/whole/other-clients.sh FIRST..LAST [FLAGS]}
shift
out=$PWD/out/_whole
test/whole/run.sh
mvn -q -B -f test/clients/java dependency:copy-dependencies -DoutputDirectory="$out/jars" -DincludeArtifactIds=kafka-clients,slf4j-api,slf4j-simple
javac -cp "$out/jars/*" -d "$out/classes" test/whole/others/Copier.java
/usr/bin/python3 -m pip install -q --upgrade --target "$out/python" -r test/clients/confluent-kafka/requirements.txt
exec "$out/sim" sweep test/whole/other-clients.yaml --seeds "$seeds" --seed-timeout 10m --artefacts out/artefacts/whole-other-clients "$@"
