#!/usr/bin/env bash
# Builds the commands of a released version, and prints the directory that holds
# them: bin/adapter, without an argument also bin/sim, and the source in src. Later calls find them there.
#
#   scripts/released.sh           the newest release; prints out/released/COMMIT
#   scripts/released.sh 1e04403   an earlier release; CHANGELOG.md has their commits
#
# test/previous uses the newest release. The tests of upgrades in cmd/adapter also use the
# earlier ones. Whoever makes a release writes its commit here.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

released=${1:-6f45d1aa}

dir=$PWD/out/released/$released
if [ ! -e "$dir/bin/adapter" ]; then
  git cat-file -e "$released^{commit}" 2>/dev/null || {
    echo "released.sh: this clone does not have the released commit $released; fetch the whole history with: git fetch --unshallow" >&2
    exit 2
  }
  mkdir -p "$dir"
  new=$(mktemp -d "$dir/new.XXXXXX") # two calls at once must not disturb each other
  trap 'rm -rf "$new"' EXIT
  mkdir "$new/src" "$new/bin"
  git archive "$released" | tar -x -C "$new/src"
  (cd "$new/src" && go build -trimpath -o "$new/bin" ./cmd/adapter) >&2
  [ -e "$dir/src" ] || mv -T "$new/src" "$dir/src"
  [ -e "$dir/bin" ] || mv -T "$new/bin" "$dir/bin"
fi
if [ $# = 0 ] && [ ! -e "$dir/bin/sim" ]; then
  (cd "$dir/src" && go build -trimpath -o "../sim.$$" ./cmd/sim && mv "../sim.$$" ../bin/sim) >&2
fi
echo "$dir"
