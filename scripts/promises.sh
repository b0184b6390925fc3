#!/usr/bin/env bash
# Finds what the released version offered and today's does not: the Go packages
# for programs (see test/released), commands and flags, keys of configuration and schedule files.
# It runs the release's schedules and cluster files with today's simulator, and finds
# new packages that should be internal.
#
#   scripts/promises.sh
#   scripts/promises.sh api flags         only these parts; the others are packages, keys, schedules and clusters
#   LOCKSTEP_LONG=1 scripts/promises.sh   also builds the large servers of cluster files, such as etcd
#
# It prints one line for each difference. If a difference is right, because the
# released version gave a wrong result, write the line into scripts/corrected.txt,
# with the reason. Whether today's version reads the released one's data is tested
# in cmd/adapter (TestReleased...).
#
# Exit codes: 0 nothing is missing; 1 something is; 2 it cannot be compared.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

parts=(api packages flags keys schedules clusters)
for part; do
  [[ " ${parts[*]} " == *" $part "* ]] || { echo "promises.sh: no part $part; there are: ${parts[*]}" >&2; exit 2; }
done
[ $# = 0 ] || parts=("$@")

old=$(scripts/released.sh) || exit 2
new=$(mktemp -d)
trap 'rm -rf "$new"' EXIT
go build -o "$new/" ./cmd/adapter ./cmd/sim || exit 2

# api prints what programs for the released version use, and today's packages do not offer.
api() {
  go run ./test/released "$old/src" | sed 's/^/api: /'
}

# packages prints new packages that other modules can import, although docs/reference/packages.md does not list them.
packages() {
  local libraries='{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}' name
  (cd "$old/src" && "$OLDPWD/scripts/packages.sh" -f "$libraries") | sort >"$new/packages.old" || return 2
  scripts/packages.sh -f "$libraries" | sort >"$new/packages.new" || return 2
  comm -13 "$new/packages.old" "$new/packages.new" | grep -vE '/(internal|examples)/' | while read -r name; do
    grep -qF "[\`${name#github.com/lockstep-log/}\`]" docs/reference/packages.md || echo "package: $name: move it to internal/, or list it in docs/reference/packages.md"
  done || true # grep found no line
}

# section prints the first words of the lines below a heading of a help text.
section() {
  awk -v heading="$1" '$0 == heading { on = 1; next } on && !/^ / { exit } on'
}

# commands prints a command and all below it, one a line.
commands() {
  local help name
  echo "$*"
  help=$("$old/bin/$1" "${@:2}" --help) || return 2
  for name in $(section "Available Commands:" <<<"$help" | awk '{ print $1 }'); do
    case $name in help | completion) ;; *) commands "$@" "$name" ;; esac
  done
}

# flags prints every form of a flag that the released command takes and today's
# refuses. With --help the flags are read, and nothing is done.
flags() {
  local command name form
  for command in adapter sim; do commands "$command"; done | while read -ra command; do
    # With -q, grep could exit while the command still writes, which would fail the pipeline.
    "$new/${command[0]}" "${command[@]:1}" --help | grep -E "^  ${command[*]}( |\$)" >/dev/null || echo "command: ${command[*]}"
    "$old/bin/${command[0]}" "${command[@]:1}" --help | section "Flags:" | grep -oE '^ +(-[a-z], )?--[a-z-]+' | grep -oE -- '-[a-z-]+' | while read -r name; do
      case $name in --*) set -- "$name" "$name=1" "$name=1s" ;; *) set -- "$name" "${name}1" "${name}1s" ;; esac
      for form; do
        "$old/bin/${command[0]}" "${command[@]:1}" --help "$form" >/dev/null 2>&1 || continue
        "$new/${command[0]}" "${command[@]:1}" --help "$form" >/dev/null 2>&1 || echo "command: ${command[*]} $form"
      done
    done
  done
}

# keys prints the keys of files that are not known any more.
keys() {
  cp scripts/keys.go "$old/src/keys.go"
  (cd "$old/src" && go run keys.go) | sort >"$new/keys.old" || return 2
  go run scripts/keys.go | sort >"$new/keys.new" || return 2
  comm -23 "$new/keys.old" "$new/keys.new" | sed 's/^/key: /'
}

# runs prints a line that begins with $1 unless today's simulator makes the run that the other arguments describe. The
# verdict does not matter (exit codes 0, 1 and 4), because a corrected model may give another one. An error that the
# release gives, too, is no difference: many cluster files need servers that this machine may lack.
runs() {
  local code=0 old_code=0 error
  "$new/sim" run "${@:2}" >"$new/run" 2>&1 </dev/null || code=$?
  case $code in 0 | 1 | 4) return ;; esac
  error=$(tail -n 1 "$new/run")
  "$old/bin/sim" run "${@:2}" >"$new/run" 2>&1 </dev/null || old_code=$?
  if [ "$old_code" = "$code" ] && [ "$(tail -n 1 "$new/run")" = "$error" ]; then
    echo "not run, because the release gives the same error: $1: $error" >&2
  else
    echo "$1: exit code $code: $error"
  fi
}

# schedules runs a schedule of each released scenario, and the schedules that the release has saved for the engine.
schedules() {
  local name
  for name in $("$old/bin/sim" list | section "$("$old/bin/sim" list | head -1)" | awk '{ sub(/\+$/, "", $1); print $1 }'); do
    "$old/bin/sim" run --seed 1 --scenario "$name" --schedule-out "$new/$name.json" >/dev/null 2>&1 || true # the run's verdict does not matter
    runs "schedule: $name" --schedule "$new/$name.json"
  done
  (cd "$old/src" && find scenarios docs -name '*.json' -not -path '*/ledger/*') | sort >"$new/saved" && [ -s "$new/saved" ] || return 2
  while read -r name; do
    # TestRegressions runs those that have not changed.
    if [ -z "${LOCKSTEP_LONG:-}" ] && [[ $name == scenarios/regressions/* ]] && cmp -s "$name" "$old/src/$name"; then continue; fi
    runs "schedule: $name" --schedule "$old/src/$name"
  done <"$new/saved"
}

# is_built reports whether the programs of a cluster file are built. Most take minutes, and those of test/whole need
# a clone of the release.
is_built() {
  case $1 in
    examples/bbolt/* | test/expect/* | test/realbugs/raft/* | */testdata/*) ;;
    test/whole/*) return 1 ;;
    *) [ -n "${LOCKSTEP_LONG:-}" ] ;;
  esac
}

# clusters runs each cluster file of the release, with a seed and with the schedules that are saved for it. If its programs
# are not built, one that does nothing takes their place, on the same machines with the same settings, files and faults.
clusters() {
  local src=$new/src name file saved
  cp -R "$old/src" "$src" && cp -R test/released/testdata/idle "$src" || return 2
  mkdir -p "$src/out/_whole/tls" && sed 's/${index}/3/' "$src/test/whole/node.yaml" >"$src/out/_whole/node-3.yaml" || return 2
  # all.yaml shows every key to the parser, and names programs that do not exist.
  (cd "$src" && grep -rl --include='*.yaml' --exclude=all.yaml '^servers:' -- *) | sort >"$new/clusters" && [ -s "$new/clusters" ] || return 2
  while read -r name; do
    file=$old/src/$name # its programs stay in the simulator's cache
    if ! is_built "$name"; then
      file=$src/$name
      sed -E "s#^( +(build|released|today): ).*#\1$src/idle#" "$old/src/$name" >"$file"
    fi
    runs "cluster file: $name" "$file" --seed 1
    [ "${name##*/}" = cluster.yaml ] || continue
    for saved in "$old/src/${name%/*}"/{found,testdata}/*.json; do
      [ ! -e "$saved" ] || runs "schedule: ${saved#"$old/src/"}" "$file" --schedule "$saved"
    done
  done <"$new/clusters"
}

for part in "${parts[@]}"; do
  "$part" >"$new/part" || { echo "promises.sh: the $part cannot be compared" >&2; exit 2; }
  cat "$new/part" >>"$new/all"
done
sed -e '/^#/d' -e 's/  *# .*//' -e '/^ *$/d' scripts/corrected.txt | sort >"$new/corrected"
sort "$new/all" | comm -23 - "$new/corrected" >"$new/missing"
if [ $# = 0 ]; then # otherwise a line may belong to another part
  sort "$new/all" | comm -13 - "$new/corrected" >"$new/stale"
fi
if [ -s "$new/missing" ]; then
  echo "Today's version breaks these promises:"
  cat "$new/missing"
fi
if [ -s "$new/stale" ]; then
  echo "These lines of scripts/corrected.txt match no difference; remove them:"
  cat "$new/stale"
fi
[ ! -s "$new/missing" ] && [ ! -s "$new/stale" ] || exit 1
echo "PASS: today's version offers all that the released one did${*:+ ($*)}; $(wc -l <"$new/corrected") corrections"
