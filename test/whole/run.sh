#!/usr/bin/env bash
# Simulates Lockstep's own programs as whole programs.
#
#   test/whole/run.sh 1..1000 [FLAGS]   divides these seeds among the cluster files, sweeps them, and prints the coverage
#   test/whole/run.sh                   only makes the files in out/_whole that the cluster files need
#
# The flags are those of sim sweep. It needs the whole git history, and curl.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

module=github.com/lockstep-log/lockstep
out=out/_whole # because of the underscore, ./... does not include the programs there
release=$(sed -n 's/^released=${1:-\(.*\)}$/\1/p' scripts/released.sh)

# The commands of the release get a module of their own. Otherwise a profile would mix the lines of two versions of each file.
unpack_release() {
  local source=$out/released
  rm -rf "$source"
  mkdir -p "$source/commands"
  git archive "$release" | tar -x -C "$source"
  mv "$source/cmd/adapter" "$source/examples/store" "$source/commands"
  cp "$source"/go.{mod,sum} "$source/commands"
  go -C "$source/commands" mod edit -module "$module/commands" -require "$module@v0.0.0" -replace "$module=.."
}

set_up() {
  unpack_release
  mkdir -p "$out/store"
  cp examples/store/main.go "$out/store"
  grep -v '^//go:build' test/whole/store/machine.go | tee "$out/store/machine.go" >"$out/released/commands/store/machine.go"
  sed 's/${index}/3/' test/whole/node.yaml >"$out/node-3.yaml"
  go -C test/whole run ./certificates "$PWD/$out/tls"
  go build -o "$out/" ./cmd/sim ./cmd/adapter
}

# coverage prints how many statements of today's packages any of the given profiles has executed.
coverage() {
  awk -v module="$module/" 'index($1, module) == 1 { name = substr($1, length(module) + 1); size[name] = $2; hit[name] += $3 }
    function count(part, name) { all[part] += size[name]; if (hit[name]) run[part] += size[name] }
    END {
      for (name in size) {
        part = name ~ /\.pb\.go:/ ? "" : name ~ /^adapter\// ? "adapter/..." : name ~ /^cmd\// ? "cmd/adapter" : name ~ /^engine\// ? "engine/..." : name !~ /\// ? "the root package" : ""
        if (part) count(part, name)
        if (part == "adapter/..." && name !~ /^adapter\/bench\//) count("adapter/... without bench", name)
      }
      for (part in all) printf "%s: %.1f%% of %d statements\n", part, 100 * run[part] / all[part], all[part]
    }' "$@" | sort
}

if [ $# -gt 0 ] && ! [[ $1 =~ ^[0-9]+\.\.[0-9]+$ ]]; then
  echo "usage: test/whole/run.sh [FIRST..LAST [FLAGS]]" >&2
  exit 2
fi
set_up
[ $# -gt 0 ] || exit 0

first=$((10#${1%..*})) count=$((10#${1#*..} - first + 1))
shift
failed=0 percent=0 profiles=()
for share in today:25 upgrade:22 old-node:22 first-start:12 store-machines:14 strangers:3 store:2; do
  name=${share%:*} from=$((first + count * percent / 100))
  percent=$((percent + ${share#*:}))
  to=$((first + count * percent / 100 - 1))
  [ "$from" -le "$to" ] || continue
  echo "test/whole/$name.yaml"
  demands=on
  [ "$name" != first-start ] || demands=off # its client has few of the loads, so their conditions never hold
  profiles+=("$out/$name.cover")
  "$out/sim" sweep "test/whole/$name.yaml" --seeds "$from..$to" --cover "$out/$name.cover" --artefacts "out/artefacts/whole-$name" \
    --probes "$demands" "$@" || failed=1
done
"$out/sim" run test/whole/hanging-disk.yaml --seed 1 || failed=1
coverage "${profiles[@]}" </dev/null
exit "$failed"
