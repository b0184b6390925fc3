# Installs the release $1 of Apache Kafka into the folder $2. There, "java @options CLASS" runs one of its classes.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
mkdir -p "$2"
cd "$2"
rm -f ./*.jar classes.jsa

dependency() { echo "<dependency><groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version></dependency>"; }
cat >"$work/pom.xml" <<END
<project><modelVersion>4.0.0</modelVersion><groupId>lockstep</groupId><artifactId>kafka</artifactId><version>1</version><dependencies>
$(dependency org.apache.kafka kafka_2.13 "$1")
$(dependency org.apache.logging.log4j log4j-api 2.25.5)
$(dependency org.slf4j slf4j-simple 1.7.36)
</dependencies></project>
END
mvn -q -f "$work/pom.xml" dependency:copy-dependencies -DoutputDirectory="$PWD"
rm -f log4j-core-*.jar # Kafka does without it, and starts faster

# Each restart of a broker starts a JVM, so all that follows makes that cheap.
cat >options <<END
-cp $(LC_ALL=C ls ./*.jar | paste -sd:)
-Xmx256m -Xmn64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData
-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote
-Dlog4j.provider=org.apache.logging.log4j.simple.internal.SimpleProvider -Dorg.slf4j.simpleLogger.defaultLogLevel=warn
END

# A simulated run lists the classes that a broker loads, and the JVM then makes an archive of them. That archive is only
# valid for jars with the same time, so they get the time that all mounted files have.
TZ=UTC touch -t 202001010000 ./*.jar
sed -e "s|\./jars|$PWD|" -e '/^settings:/d' -e '/^  power:/d' -e 's|^faults:.*|faults: none|' -e 's|^duration:.*|duration: 3s|' \
  -e 's|@options kafka.Kafka|@options -XX:DumpLoadedClassList=/dev/stdout kafka.Kafka|' "$here/cluster.yaml" >"$work/cluster.yaml"
go -C "$here/../.." run ./cmd/sim run "$work/cluster.yaml" --seed 1 --verbose >"$work/log" || { tail -n 30 "$work/log" >&2; exit 1; }
sed -nE 's,.* broker-1: (@lambda.*|[a-z]+/[^ ]*)$,\1,p' "$work/log" >"$work/classes"
echo -XX:SharedArchiveFile=classes.jsa >>options
java @options -Xshare:dump -XX:SharedClassListFile="$work/classes" >/dev/null
