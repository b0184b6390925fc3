#!/usr/bin/env bash
# Sweeps Redis and a program for musl in a root that debootstrap makes. It needs root, debootstrap and musl-gcc.
# The arguments go to sim sweep.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=out/images
mkdir -p "$out"
if [ ! -d "$out/root" ]; then
  rm -rf --one-file-system "$out/unfinished"
  debootstrap --variant=minbase --include=redis-server,gosu,musl bookworm "$out/unfinished" >"$out/debootstrap.log"
  rm -f "$out"/unfinished/var/cache/apt/archives/*.deb
  mv "$out/unfinished" "$out/root"
fi
musl-gcc -O1 -Wall -o "$out/counter" test/images/counter.c
go run ./cmd/sim sweep test/images/cluster.yaml --artefacts "$out/artefacts" "$@"
