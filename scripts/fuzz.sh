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

output=$(mktemp)
trap 'rm -f "$output"' EXIT

# fuzz runs a target, given its folder and its name.
fuzz() {
  go -C "$1" test -vet=off -run '^$' -fuzz "^$2\$" -fuzztime "$time" -fuzzminimizetime 2s | tee "$output"
}

# end_mistaken reports whether Go has taken the end of the time for a failure, as it sometimes does on a busy machine.
# The message of a real failure has a file and a line, or comes with a failing input.
end_mistaken() {
  grep -qx '    context deadline exceeded' "$output" && ! grep -q 'Failing input' "$output"
}

failed=()
for target in "${targets[@]}"; do
  echo "== $target"
  if fuzz "${target% *}" "${target#* }"; then continue; fi
  if end_mistaken && fuzz "${target% *}" "${target#* }"; then continue; fi
  failed+=("$target")
done
echo "${#failed[@]} of ${#targets[@]} fuzz targets have failed"
if [ ${#failed[@]} != 0 ]; then
  printf 'FAIL %s\n' "${failed[@]}"
  exit 1
fi
