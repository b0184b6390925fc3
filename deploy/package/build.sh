#!/usr/bin/env bash
# Builds the Debian package of a node, or with --sim that of the simulator, and prints its path. It needs
# Go and git.
#
#   deploy/package/build.sh [--sim]         for this machine's architecture
#   deploy/package/build.sh [--sim] arm64   for another one
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

nfpm=github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0
program=adapter
name=lockstep
config=deploy/package/nfpm.yaml
if [ "${1:-}" = --sim ]; then
  program=sim
  name=lockstep-sim
  config=deploy/package/nfpm-sim.yaml
  shift
fi
ARCH=${1:-$(go env GOARCH)}
OUT=out/package/$program-$ARCH
export ARCH OUT

rm -rf "$OUT" out/package/"$name"_*_"$ARCH".deb # apt would find the older packages, too
mkdir -p "$OUT"
version=$(deploy/build-program.sh "$OUT/$program" "$ARCH" "$program")
# For dpkg, only 1.2.0~rc1 comes before 1.2.0. The file's name keeps the minus, because GitHub replaces a tilde.
export VERSION=${version//-/\~}

here=$OUT/$program # a program that runs on this machine
if [ "$ARCH" != "$(go env GOHOSTARCH)" ]; then
  here=$OUT/$program-of-this-machine
  deploy/build-program.sh "$here" "$(go env GOHOSTARCH)" "$program" >/dev/null
fi

"$here" completion bash >"$OUT/completion"

# The example makes a node in a relative directory. A service needs an absolute one.
[ "$program" != adapter ] || "$here" config --example |
  sed -e 's|^data: .*|data: /var/lib/lockstep/node|' \
    -e 's|^#admin: |admin: |' -e 's|^#kafka: |kafka: |' \
    -e '1s|:$|.|' -e '3,6d' >"$OUT/node.yaml"

{
  printf 'Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/\n'
  printf 'Upstream-Name: lockstep\n\nFiles: *\nCopyright: %s The Lockstep maintainers\nLicense: Apache-2.0\n' \
    "$(git log -1 --date=format:%Y --format=%cd)"
  printf ' On Debian systems, the text of the licence is in /usr/share/common-licenses/Apache-2.0.\n'
} >"$OUT/copyright"

git log -1 --date=rfc --format="$name ($VERSION) stable; urgency=medium%n%n  * Commit %H.%n%n -- Lockstep maintainers <maintainers@users.noreply.lockstep.example>  %cd" |
  gzip -9n >"$OUT/changelog.gz"

deploy/licences.sh "linux/$ARCH" "$program" | gzip -9n >"$OUT/third-party-licences.gz"

package=out/package/${name}_${version}_$ARCH.deb
CGO_ENABLED=0 go run "$nfpm" package --config "$config" --packager deb --target "$package" >&2
echo "$package"
