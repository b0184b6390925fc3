#!/usr/bin/env bash
# Builds the adapter command, or the one named sim, without dependencies on libraries, so that it runs on
# every distribution and in an empty container. This sim contains the binaries of the ready workloads.
# Prints the version of this commit. The default system is Linux.
#
#   deploy/build-program.sh FILE [[SYSTEM/]ARCHITECTURE] [adapter|sim]
set -euo pipefail
mkdir -p "$(dirname "$1")"
file=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/.."
platform=${2:-$(go env GOARCH)}
[[ $platform == */* ]] || platform=linux/$platform
program=${3:-adapter}
flags=(-buildvcs=true -trimpath '-ldflags=-s -w')
export CGO_ENABLED=0

echo "compiling $program for $platform, which takes some minutes the first time" >&2
case $program/$platform in
  sim/linux/amd64 | sim/linux/arm64)
    workloads=$(mktemp -d)
    trap 'rm -rf "$workloads"' EXIT
    GOOS='' GOARCH='' go run -trimpath ./sim/programs/workloads/compile "${platform#*/}" "$workloads"
    flags+=(-overlay "$workloads/overlay.json")
    ;;
esac
GOOS=${platform%/*} GOARCH=${platform#*/} go build "${flags[@]}" -o "$file" "./cmd/$program"
deploy/version.sh
