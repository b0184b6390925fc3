# shellcheck shell=bash disable=SC2154 # .ci/run sets the variables
# The functions that the steps of .ci/run share.

# note adds a remark to the result of the current step.
note() {
  echo "$*" >>"$out/$step.notes"
}

# lacks records that the current step cannot check everything. The step goes on, but will not say "ok".
lacks() {
  note "lacks $*"
}

# no_skips calls lacks for each test that has skipped itself, given a file with the output of go test -v.
no_skips() {
  local name
  sed -nE 's/^ *--- SKIP: ([^ ]+).*/\1/p' "$1" | while read -r name; do
    lacks "what $name needs"
  done
}

# capped prints a range of seeds, shortened to CI_SEEDS.
capped() {
  local first=${1%..*} last=${1#*..}
  if [ -n "${CI_SEEDS:-}" ] && [ $((last - first)) -ge "$CI_SEEDS" ]; then
    last=$((first + CI_SEEDS - 1))
    note "only seeds $first..$last of $1"
  fi
  echo "$first..$last"
}

# install installs Debian packages, or records that the step lacks them.
install() {
  if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
    lacks "$*"
    return
  fi
  # Only one step at a time can install something.
  DEBIAN_FRONTEND=noninteractive flock "$out/install.lock" sh -c \
    'timeout 120 apt-get update -q && timeout 300 apt-get install -q -y --no-install-recommends "$@"' install "$@" ||
    lacks "$*, which apt-get could not install"
}

# build_sim builds the simulator, unless another step of this run has done so.
build_sim() {
  {
    flock 9
    [ -x "$sim" ] || GOGC=400 go build -o "$sim" ./cmd/sim
  } 9>"$out/sim.lock"
}

# lint runs the linters in the current module. The go command keeps their program in its cache.
lint() {
  GOGC=400 go run "$golangci" run --allow-serial-runners "$@"
}

# go_test is go test for the main module, which step lint has vetted. Compilers and simulations allocate much and keep
# little, so that collecting garbage less often saves time.
go_test() {
  GOGC=400 go test -vet=off -timeout "$test_limit" "$@"
}

# list_packages sets the array packages to all packages of the main module. The pattern ./... leaves out some; see go.mod.
# Its arguments go to go list.
list_packages() {
  local list
  list=$(scripts/packages.sh "$@")
  # shellcheck disable=SC2034 # the caller reads it
  mapfile -t packages <<<"$list"
}

# all_reached fails unless each test that belongs to the current step has passed; see test/reached. It reads the output
# of go test -v in the given file, or in the step's log. A step that lacks something does not pass anyway.
all_reached() {
  if grep -qs '^lacks ' "$out/$step.notes"; then return; fi
  if [ "$(uname -sm)" != "Linux x86_64" ]; then
    note "some tests need Linux on amd64"
    return
  fi
  go run ./test/reached "$step" "${1:-$out/$step.log}"
}
