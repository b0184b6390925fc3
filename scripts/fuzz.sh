#!/usr/bin/env bash
# Runs each fuzz target of each module for a time, and goes on after a failure. Go saves a failing input
# in the folder testdata/fuzz of its package.
#
#   scripts/fuzz.sh TIME [PATTERN]      the pattern chooses among lines such as "engine/wire FuzzDecode"
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
time=${1:?usage: scripts/fuzz.sh TIME [PATTERN]}

mapfile -t targets < <(
  git grep --untracked --no-line-number --no-color -E '^func Fuzz\w*\(\w+ \*testing\.F\)' -- '*_test.go' ':!*/testdata/*' |
    sed -E 's|^(.*/)?[^/]*:func (Fuzz[^(]*).*|./\1 \2|; s|/ | |' | grep -E "${2:-.}"
)
if [ ${#targets[@]} = 0 ]; then
  echo "fuzz.sh: no fuzz target matches ${2:-.}" >&2
  exit 2
fi

failed=()
for target in "${targets[@]}"; do
  echo "== $target"
  go -C "${target% *}" test -vet=off -run '^$' -fuzz "^${target#* }\$" -fuzztime "$time" -fuzzminimizetime 2s || failed+=("$target")
done
echo "${#failed[@]} of ${#targets[@]} fuzz targets have failed"
if [ ${#failed[@]} != 0 ]; then
  printf 'FAIL %s\n' "${failed[@]}"
  exit 1
fi
