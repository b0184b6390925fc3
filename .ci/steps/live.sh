# shellcheck shell=bash disable=SC2154 # .ci/run sets the variables
# The steps of .ci/run with live nodes, packages and browsers.

# The data of the releases is read, and their nodes work beside today's.
step_upgrades() {
  LOCKSTEP_E2E=1 go test -vet=off -count=1 -v -timeout "$test_limit" -run TestReleased ./cmd/adapter
  all_reached
}

# The page of a failed run and the console of live nodes, used in a browser like a reader does. The screenshots are
# for people.
step_page() {
  local browsers=(chromium chromium-browser google-chrome google-chrome-stable chrome)
  command -v "${browsers[@]}" >/dev/null || install chromium
  command -v "${browsers[@]}" >/dev/null || { note "no browser is installed"; return "$skipped"; }
  mkdir -p "$out/page"
  LOCKSTEP_BROWSER=1 go test -vet=off -count=1 -v -timeout 10m ./sim/tools/page -screenshots "$PWD/$out/page"
  LOCKSTEP_BROWSER=1 go test -vet=off -count=1 -v -timeout 10m -run 'TestConsole$' ./adapter -screenshots "$PWD/$out/page"
  all_reached
}

# Real processes, real files: SIGKILL of a leader, flipped bytes, a full disk, two
# thousand idle partitions, an upgrade node by node. A test that was not found, or skipped itself, is no
# pass. The tests of full disks skip themselves on a machine that does not permit their mounts.
step_end-to-end() {
  local log=$out/end-to-end.txt
  command -v mkfs.btrfs >/dev/null || install btrfs-progs
  local tests=EndToEnd
  if [ -n "${LOCKSTEP_LONG:-}" ]; then
    command -v mkfs.xfs >/dev/null || install xfsprogs
    tests+='|FullFileSystems'
  fi
  LOCKSTEP_E2E=1 go test -vet=off -count=1 -v -timeout "$test_limit" -run "$tests" ./cmd/adapter >"$log" 2>&1 || { cat "$log"; return 1; }
  grep -E '^(---|ok)' "$log"
  grep -oE 'end-to-end: .*' "$log" || true
  # Do not pipe into grep -q: it ends at the first match, and a program that still writes then fails.
  grep -q 'end-to-end: sim check' "$log" || { echo "the verdict of sim check is missing"; return 1; }
  no_skips "$log"
  all_reached
}

# Kafka clients in Java, Go and Python, and Kafka Streams, while leaders are killed and nodes restart. A client that was
# left out, because something is not installed, is no pass.
step_clients() {
  command -v mvn >/dev/null || install default-jdk-headless maven
  command -v kcat >/dev/null || install kcat
  python3 -c 'import ensurepip' || install python3-venv
  local short=true # fewer kills, and no wait for the session of a killed member
  [ -z "${LOCKSTEP_LONG:-}" ] || short=false
  LOCKSTEP_CLIENTS=all go test -vet=off -short="$short" -count=1 -v -timeout "$test_limit" -run 'Killed|Restart|Features|Suite|Tool|DoesNotExist' ./test/clients | tee "$out/clients.txt"
  if grep -E '^ *--- SKIP' "$out/clients.txt"; then return 1; fi
  all_reached
}

# What docs/reference/performance.md tells people to run, on a small load.
step_performance() {
  command -v mvn >/dev/null || install default-jdk-headless maven
  go -C test/embedding mod tidy -diff
  LOCKSTEP_PERFORMANCE=1 go test -vet=off -count=1 -v -timeout "$test_limit" ./test/rivals | tee "$out/performance.txt"
  no_skips "$out/performance.txt"
  all_reached
}

# The files of a release, the images, the manifests for Kubernetes, and sweeps on many machines.
step_deploy() {
  command -v lintian >/dev/null && command -v kcat >/dev/null && command -v buildah >/dev/null && command -v slurmd >/dev/null &&
    command -v socat >/dev/null && command -v ip >/dev/null && command -v curl >/dev/null ||
    install adduser buildah curl iproute2 kcat lintian slurm-client slurmctld slurmd socat systemd
  if ! command -v kube-apiserver >/dev/null && command -v micromamba >/dev/null; then
    micromamba create -q -y -p "$PWD/$out/kubernetes" -c conda-forge kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd >/dev/null ||
      echo "the API server of Kubernetes could not be installed"
    export PATH=$PATH:$PWD/$out/kubernetes/bin
  fi
  command -v redis-server >/dev/null || install redis-server
  /usr/bin/python3 -c 'import pytest' || install python3-pytest
  local slow='SweepOfPrograms|FromAClone'
  [ -z "${LOCKSTEP_LONG:-}" ] || slow=
  LOCKSTEP_DEPLOY=1 go test -vet=off -count=1 -v -timeout "$test_limit" -skip "$slow" ./test/deploy | tee "$out/deploy.txt"
  no_skips "$out/deploy.txt"
  all_reached
}

# The dashboard and the alert rules, in Prometheus' own engine, with the metrics of a live cluster. They are a
# module of their own, which keeps Prometheus out of go.mod.
step_monitoring() {
  go -C test/monitoring mod tidy -diff
  go -C test/monitoring test -count=1 -v -timeout 15m ./...
  all_reached
}

# A live cluster with consumer groups, whose nodes are killed, paused, cut off and restarted.
step_chaos() {
  [ "$(id -u)" = 0 ] || lacks "root, to fill a disk"
  GOGC=400 go build -o "$out/bin/" ./cmd/adapter ./test/chaos
  "$out/bin/chaos" -adapter "$out/bin/adapter" -for 5m
}

# The answers to random requests, compared with those of Apache Kafka. Each sequence of requests has a seed.
step_differential() {
  command -v mvn >/dev/null || install default-jdk-headless maven
  test/differential/run.sh 1 -v -sequences "$(capped 1..300 | cut -d . -f 3)"
  test/differential/run.sh 3 -v -sequences "$(capped 1..50 | cut -d . -f 3)"
  all_reached
}
