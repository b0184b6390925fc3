#!/usr/bin/env bash
# Finds what the released version offered and today's does not: the Go packages
# for programs (see test/released), commands and flags, keys of configuration and schedule files.
# It also finds new packages that should be internal.
#
#   scripts/promises.sh
#
# It prints one line for each difference. If a difference is right, because the
# released version gave a wrong result, write the line into scripts/corrected.txt,
# with the reason. Whether today's version reads the released one's data is tested
# in cmd/adapter (TestReleased...).
#
# Exit codes: 0 nothing is missing; 1 something is; 2 it cannot be compared.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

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
  (cd "$old/src" && go list -f "$libraries" ./...) | sort >"$new/packages.old" || return 2
  go list -f "$libraries" ./... | sort >"$new/packages.new" || return 2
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
    "$new/${command[0]}" "${command[@]:1}" --help | grep -qE "^  ${command[*]}( |\$)" || echo "command: ${command[*]}"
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

# schedules has today's simulator read a schedule of each released scenario.
schedules() {
  local name code
  for name in $("$old/bin/sim" list | section "$("$old/bin/sim" list | head -1)" | awk '{ sub(/\+$/, "", $1); print $1 }'); do
    "$old/bin/sim" run --seed 1 --scenario "$name" --schedule-out "$new/$name.json" >/dev/null 2>&1 || true # the run's verdict does not matter
    code=0
    "$new/sim" run --schedule "$new/$name.json" >"$new/run" 2>&1 || code=$?
    [ "$code" != 2 ] || echo "schedule: $name: $(tail -n 1 "$new/run")"
  done
}

for part in api packages flags keys schedules; do
  "$part" >"$new/part" || { echo "promises.sh: the $part cannot be compared" >&2; exit 2; }
  cat "$new/part" >>"$new/all"
done
sed -e '/^#/d' -e 's/  *# .*//' -e '/^ *$/d' scripts/corrected.txt | sort >"$new/corrected"
sort "$new/all" | comm -23 - "$new/corrected" >"$new/missing"
sort "$new/all" | comm -13 - "$new/corrected" >"$new/stale"
if [ -s "$new/missing" ]; then
  echo "Today's version breaks these promises:"
  cat "$new/missing"
fi
if [ -s "$new/stale" ]; then
  echo "These lines of scripts/corrected.txt match no difference; remove them:"
  cat "$new/stale"
fi
[ ! -s "$new/missing" ] && [ ! -s "$new/stale" ] || exit 1
echo "PASS: today's version offers all that the released one did; $(wc -l <"$new/corrected") corrections"
