#!/usr/bin/env bash
# Prints the licences and notices of the libraries in our programs. They must accompany the binaries.
#
#   deploy/licences.sh linux/amd64 adapter sim
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
export GOOS=${1%/*} GOARCH=${1#*/} CGO_ENABLED=0 LC_ALL=C

packages=()
for program in "${@:2}"; do
  packages+=("cmd/$program")
  [ "$GOOS/$program" != linux/sim ] || packages+=(simtest/workloads/*/main.go)
done
for package in "${packages[@]}"; do
  echo "$(go env GOVERSION) $(go env GOROOT)"
  go -C "${package%/main.go}" list -deps -f '{{with .Module}}{{if not (or .Main .Replace)}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}'
done | sort -u | while read -r module dir; do
  printf '\n==== %s\n\n' "$module"
  for file in "$dir"/{LICEN[CS]E,COPYING,NOTICE}*; do
    [ ! -f "$file" ] || cat "$file"
  done
done
