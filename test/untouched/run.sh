#!/usr/bin/env bash
# Sweeps three seeds of programs that need more of Linux than most, without any option that would help them.
# It needs Debian's haproxy, a JDK and Maven. The argument is the program sim.
set -euo pipefail
sim=$(realpath "${1:?name the program sim}")
cd "$(dirname "$0")/../.."
out=$PWD/out/untouched
mvn -q -f test/untouched/pom.xml dependency:copy-dependencies -DexcludeArtifactIds=kafka-clients -DoutputDirectory="$out/java"
javac -cp "$out/java/*" -d "$out/java" test/untouched/Compress.java
for name in haproxy compression; do
  "$sim" sweep "test/untouched/$name.yaml" --seeds 1..3 --artefacts "$out/artefacts/$name"
done
