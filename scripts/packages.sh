#!/usr/bin/env bash
# Prints the folders of all packages of the module in the current folder. Unlike ./..., it includes those that go.mod
# ignores, which have the expensive tests:
#
#   LOCKSTEP_SWEEPS=1 go test -timeout 30m $(scripts/packages.sh)
#
# Its arguments go to go list, as in: scripts/packages.sh -f '{{.ImportPath}}'
set -euo pipefail

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT
sed '/^ignore (/,/^)/d' go.mod >"$copy/go.mod"
cp go.sum "$copy"
module=$(go list -m)
# The pattern work obeys the copy, while ./... would still read go.mod.
go list -e -find -modfile "$copy/go.mod" -f "{{if eq .ImportPath \"$module\"}}.{{else}}.{{slice .ImportPath ${#module}}}{{end}}" "$@" work
