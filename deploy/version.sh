#!/usr/bin/env bash
# Prints the version of this commit: its tag, or else its time and hash, so that a later commit has a higher one.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")"
version=$(git describe --tags --exact-match --match 'v[0-9]*' 2>/dev/null ||
  TZ=UTC git log -1 --date=format-local:%Y%m%d.%H%M%S --format=v0.0.%cd+%h)
echo "${version#v}"
