#!/usr/bin/env bash
# Builds the files of a release: an archive with sim and adapter for each platform, Debian packages of both,
# and SHA256SUMS. It needs Go, git and GNU tar. A tag such as v1.2.0 on the commit gives the version.
#
#   scripts/release.sh DIR                 for all platforms
#   scripts/release.sh DIR linux/amd64     only for the given ones
set -euo pipefail
umask 022

supported=(linux/amd64 linux/arm64 darwin/arm64 windows/amd64)
# The archives also have the manual, the templates for sweeps, and the examples that need no Go.
sources=(LICENSE README.md CHANGELOG.md docs deploy/sweep examples/{compose,node,postgres,rust,sentinel,shop})

refuse() {
  echo "release.sh: $*" >&2
  exit 2
}

[[ ${1:--} != -* ]] || refuse "usage: scripts/release.sh DIR [PLATFORM]..."
platforms=("${@:2}")
[ $# -gt 1 ] || platforms=("${supported[@]}")
for platform in "${platforms[@]}"; do
  [[ " ${supported[*]} " == *" $platform "* ]] || refuse "there is no platform $platform; there are ${supported[*]}"
done
mkdir -p "$1"
[ -z "$(ls -A "$1")" ] || refuse "$1 is not empty; name a new folder, so that two releases do not mix"
dir=$(realpath "$1")
cd "$(dirname "${BASH_SOURCE[0]}")/.."

version=$(deploy/version.sh)
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) # the time of all files, so that a second build gives the same bytes
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

for platform in "${platforms[@]}"; do
  system=${platform%/*}
  arch=${platform#*/}
  name=lockstep_${version}_${system}_$arch
  mkdir -p "$work/$name"
  if [ "$system" = linux ]; then
    package=$(deploy/package/build.sh "$arch")
    cp "$package" "$work"
    package=$(deploy/package/build.sh --sim "$arch")
    cp "$package" "$work"
    cp "out/package/adapter-$arch/adapter" "out/package/sim-$arch/sim" "$work/$name"
  else
    for program in adapter sim; do
      deploy/build-program.sh "$work/$name/$program$(GOOS=$system go env GOEXE)" "$platform" "$program" >/dev/null
    done
  fi
  deploy/licences.sh "$platform" adapter sim >"$work/$name/THIRD-PARTY-LICENCES"
  git ls-files -z "${sources[@]}" | tar -c --null -T - | tar -x -C "$work/$name"
  go run ./internal/archivelinks "$work/$name" "https://github.com/lockstep-log/lockstep/blob/$(git rev-parse HEAD)"
  tar -c -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX "$name" |
    gzip -n >"$work/$name.tar.gz"
  rm -r "${work:?}/$name"
done

(cd "$work" && sha256sum lockstep* >SHA256SUMS)
mv "$work"/* "$dir"
cat "$dir/SHA256SUMS"
