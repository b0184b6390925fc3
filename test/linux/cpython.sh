#!/usr/bin/env bash
# Runs CPython's own tests of files, sockets, signals, time and threads on a simulated machine. They come from Debian's
# package libpython3.11-testsuite.
#
#   test/linux/cpython.sh SIM FOLDER [MODULE...]    SIM is the built cmd/sim; FOLDER gets the logs
set -euo pipefail
sim=$1
out=$2
shift 2
[ $# -gt 0 ] || set -- test_{os,posix,fileio,shutil,tempfile,stat,glob,fcntl,mmap,resource} \
  test_{socket,select,selectors,poll,epoll} test_{signal,wait3,wait4,time,thread,threading,threadsignals}
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$out"
code=0
for module; do
  cat >"$out/$module.yaml" <<YAML
faults: none
duration: 1s
settle: 30m
servers:
  idle: {run: sleep infinity}
clients:
  tests:
    run: /usr/bin/python3.11 -u /tests/run.py $module
    mount: {/tests: "$here/cpython"}
YAML
  verdict=0
  "$sim" run "$out/$module.yaml" --seed 1 --verbose >"$out/$module.log" 2>&1 || verdict=$?
  sed -n '/^Timeline/,$s/.* tests: RESULT //p' "$out/$module.log"
  # The code 4 only says that the client has not used the server.
  if [[ $verdict != [04] ]] || ! grep -q "RESULT $module: " "$out/$module.log"; then
    echo "$module has failed; see $out/$module.log"
    code=1
  fi
done
exit $code
