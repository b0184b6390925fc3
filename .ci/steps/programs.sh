# shellcheck shell=bash disable=SC2154 # .ci/run sets the variables
# The steps of .ci/run that simulate programs.

# The examples of programs on simulated machines, with more seeds than in step test.
step_examples() {
  SIM_SEEDS=$(capped "$example_seeds")
  export SIM_SEEDS
  go -C examples/hashicorpraft mod tidy -diff
  go -C examples/hashicorpraft test -count=1 -v -timeout 15m .
  go_test -count=1 ./examples/journal ./examples/register
  all_reached
}

# Unchanged servers as whole programs. With --long, the simulator must also find the known losses of two of them.
step_whole() {
  build_sim
  local example
  for example in "${whole_examples[@]}"; do
    go -C "examples/$example" mod tidy -diff
    "$sim" sweep "examples/$example/cluster.yaml" --seeds "$(capped "$whole_seeds")" --artefacts "$out/artefacts/$example"
  done
  if [ -n "${LOCKSTEP_LONG:-}" ]; then
    go_test -count=1 -v -run TestReadmeStory ./test/tutorial # the lost write of etcd
    finds examples/nats/default-sync.yaml 'an acknowledged message stays in the stream'
  fi
  all_reached
}

# Programs of other languages, from Debian's packages. Each example loses something in some seeds, as its README says.
step_any-program() {
  command -v musl-gcc >/dev/null || install musl-tools
  go_test -count=1 ./sim/programs/binaries -run 'InC.*/musl'
  install_databases
  build_sim
  finds examples/shop/cluster.yaml 'was charged' 1..20 1
  LOCKSTEP_POSTGRES=1 go test -vet=off -count=1 -v -timeout "$test_limit" -run TestPostgresTutorial ./test/tutorial
  go -C test/expect test -count=1 -v -run TestThePythonClient . | tee "$out/python-client.txt"
  grep -q '^--- PASS: TestThePythonClient' "$out/python-client.txt" || { echo "TestThePythonClientOfTheManual has not passed"; return 1; }
  simtest/workloads/testdata/check.sh "$sim" ${LOCKSTEP_LONG:+"$(capped "$whole_seeds")"}
  all_reached
}

# The examples that take too long for step any-program: more databases, container images and more languages.
step_languages() {
  install_databases
  build_sim
  finds examples/postgres/cluster.yaml 'a committed write is lost' 1..40
  finds examples/sentinel/cluster.yaml 'an acknowledged item is lost' 1..40
  command -v debootstrap >/dev/null && command -v musl-gcc >/dev/null || install debootstrap musl-tools
  test/images/run.sh --seeds "$(capped 1..20)"
  [ -x /usr/bin/node ] || install nodejs
  finds examples/node/cluster.yaml 'was given out twice' 1..40 1
  passes_when_fixed node SYNC_FOLDER
  LOCKSTEP_LONG=1 LOCKSTEP_POSTGRES=1 go_test -count=1 -v -run TestSavedFailuresOutliveChanges ./test/tutorial
  command -v cargo >/dev/null || install cargo-web # Debian's cargo is too old for tokio
  cargo build --quiet --locked --release --manifest-path examples/rust/Cargo.toml --target-dir examples/rust/target
  finds examples/rust/cluster.yaml 'was shown' 1..60 1
  passes_when_fixed rust CLOSE_ON_TIMEOUT
  command -v mvn >/dev/null || install default-jdk-headless maven
  /usr/bin/python3 -m pip -V >/dev/null || install python3-pip
  [ -x /usr/sbin/haproxy ] || install haproxy
  test/untouched/run.sh "$sim"
  go -C test/expect test -count=1 -v -timeout 20m -run TestTheSDKsOfOtherLanguages .
  sh examples/apachekafka/install.sh 4.3.2 examples/apachekafka/jars
  finds examples/apachekafka/cluster.yaml 'an acknowledged item is lost' 1..10 1
  "$sim" sweep examples/apachekafka/lockstep.yaml --seeds "$(capped 1..30)" --artefacts "$out/artefacts/apachekafka"
  all_reached
}

# install_databases installs PostgreSQL, Redis and their clients for Python.
install_databases() {
  [ -x /usr/lib/postgresql/15/bin/postgres ] && command -v redis-server >/dev/null && /usr/bin/python3 -c 'import flask, gunicorn, psycopg2, redis' ||
    install postgresql-15 redis-server gunicorn python3-flask python3-psycopg2 python3-redis
  [ -x /usr/lib/postgresql/15/bin/postgres ] || { note "PostgreSQL 15 is not installed"; return "$skipped"; }
}

# A compose file with a test suite, as the manual shows it, and the real test runners.
step_suites() {
  command -v redis-server >/dev/null && command -v pytest-3 >/dev/null || install redis-server python3-pytest
  command -v pytest-3 >/dev/null || { note "pytest is not installed"; return "$skipped"; }
  command -v npm >/dev/null && [ -x /usr/bin/node ] || install nodejs npm # simulated machines have only the usual PATH
  npm install --silent --prefix "$out/jest" jest@29.7.0
  go_test -count=1 -v -run TestRealRunners ./sim/programs/clusterfile -jest "$(realpath "$out/jest/node_modules")"
  go_test -count=1 -v -run TestComposePage ./test/tutorial
  if [ -n "${LOCKSTEP_LONG:-}" ]; then
    build_sim
    "$sim" init examples/compose/compose.yaml --tests e2e --installed --force -o "$out/fixed-compose.yaml"
    FIXED=1 "$sim" sweep "$out/fixed-compose.yaml" --seeds "$(capped 1..100)" --artefacts "$out/artefacts/compose"
  fi
  all_reached
}

# CPython's own tests and an ASP.NET server on simulated machines.
step_linux() {
  build_sim
  local tests=/usr/lib/python3.11/test/test_socket.py dotnet=$PWD/$out/dotnet
  [ -f "$tests" ] || install libpython3.11-testsuite
  [ -f "$tests" ] || { note "the tests of Python 3.11 are not installed"; return "$skipped"; }
  test/linux/cpython.sh "$sim" "$out/cpython"
  command -v curl >/dev/null || install curl
  [ -x "$dotnet/lib/dotnet/dotnet" ] || micromamba create -q -y -p "$dotnet" -c conda-forge dotnet=10 ||
    { note ".NET could not be installed"; return "$skipped"; }
  test/linux/aspnet.sh "$sim" "$out/aspnet" "$dotnet"
}

# passes_when_fixed sweeps a copy of an example in which the given variable is true, which fixes its bug.
passes_when_fixed() {
  local copy="$out/fixed/$1"
  mkdir -p "$copy"
  cp -R "examples/$1/." "$copy"
  sed "s/$2: false/$2: true/" "examples/$1/cluster.yaml" >"$copy/cluster.yaml"
  "$sim" sweep "$copy/cluster.yaml" --seeds "$(capped 1..60)" --artefacts "$out/artefacts/$1"
}

# finds sweeps a cluster file, and fails unless a run breaks the check with the given name. The seeds may follow, and the
# number of failures after which it stops. CI_SEEDS does not apply, because fewer seeds may miss the bug.
finds() {
  local report code=0
  report=$("$sim" sweep "$1" --seeds "${3:-$whole_seeds}" --max-failures "${4:-0}" --seed-timeout 10m --artefacts "$out/known-losses") || code=$?
  echo "$report"
  [ "$code" = 1 ] && grep -qF "$2" <<<"$report" || { echo "$1: no run has broken \"$2\""; return 1; }
}

# The ready workloads, which are modules of their own. Step any-program runs them on real servers.
step_workloads() {
  local module
  for module in simtest/workloads/*/go.mod; do
    (cd "${module%/*}" && go mod tidy -diff && lint --disable forbidigo && go test -v ./...)
  done
  all_reached
}

# The clients for our own programs, which may sleep and exit. With --long, the adapter and examples/store are simulated with them.
# That needs the released commit.
step_own-programs() {
  (cd test/whole && go mod tidy -diff && lint --disable forbidigo && go test -v ./gaps/...)
  if [ -n "${LOCKSTEP_LONG:-}" ]; then
    flock "$out/whole.lock" test/whole/run.sh "$(capped 1..1000)" --seed-timeout 10m
  fi
  all_reached
}

# The adapter as a whole program, with Java's client and librdkafka. This takes too long for step own-programs. The lock
# keeps the two steps apart, because both write the files in out/_whole. Waiting for it counts against the time limit, so
# do not name only these two in one run.
step_other-clients() {
  command -v mvn >/dev/null && /usr/bin/python3 -m pip -V >/dev/null || install default-jdk-headless maven python3-pip
  flock "$out/whole.lock" test/whole/other-clients.sh "$(capped 1..100)"
}

# For how long librdkafka, Java's client and franz-go wait after each fault, in virtual time.
step_gaps() {
  command -v mvn >/dev/null && /usr/bin/python3 -m pip -V >/dev/null || install default-jdk-headless maven python3-pip
  local range
  range=$(capped 1..6)
  test/whole/gaps.sh -systems lockstep -seeds "${range#*..}"
}

# The clients of the benchmark of real bugs, which are modules of their own. Like all programs, they may sleep and exit.
# With --long, each saved schedule must still show its bug.
step_realbugs() {
  local module
  for module in test/realbugs/*/go.mod; do
    (cd "${module%/*}" && go mod tidy -diff && lint --disable forbidigo)
  done
  if [ -n "${LOCKSTEP_LONG:-}" ]; then
    command -v mvn >/dev/null && command -v npm >/dev/null && [ -x /usr/bin/node ] && /usr/bin/python3 -m pip -V >/dev/null ||
      install default-jdk-headless maven nodejs npm python3-pip
    go run ./test/realbugs replay | tee "$out/realbugs.txt"
    if grep -q ': skipped: ' "$out/realbugs.txt"; then lacks "releases that could not be installed"; fi
  fi
}

# Other libraries on simulated disks, and the checks of simulated programs, in modules that keep them out of go.mod.
step_programs() {
  command -v redis-server >/dev/null || install redis-server
  /usr/bin/python3 -c 'import redis' || install python3-redis
  local module
  for module in files/aferofs files/pebblefs simtest/expect test/expect; do
    go -C "$module" mod tidy -diff
    go -C "$module" test -count=1 -v -timeout 15m ./...
  done
  all_reached
}

# The newest release of Go, whose runtime needs the same changes.
step_newest-go() {
  command -v cc >/dev/null || install gcc libc6-dev
  command -v musl-gcc >/dev/null || install musl-tools
  SIM_SEEDS=1..20 GOTOOLCHAIN=go1.27.3 go_test -count=1 -run 'TestRegister$' ./examples/register
  GOTOOLCHAIN=go1.27.3 go_test -count=1 ./sim/programs/binaries
}
