#!/bin/sh
# The client of hanging-disk.yaml. It needs curl.
set -eu

# expect NODE PATH PATTERN fails the run unless the node answers at once, with a line that matches.
expect() {
  answer=$(curl -s -m 2 "$1:9201$2") || answer="no answer"
  if echo "$answer" | grep -q "$3"; then
    echo "always answers" >/dev/lockstep
  else
    echo "$1$2 lacks '$3': $answer"
    echo "broken answers" >/dev/lockstep
  fi
}

sleep 8
/adapter topic create t --place 1,2,3 --server n-2:9101
echo a | /adapter produce t --server n-2:9101

echo "fault 1 stall-disk n-1 36s" >/dev/lockstep
echo b | /adapter produce t --server n-2:9101 &
sleep 27
expect n-1 /readyz '^ok'
sleep 6
expect n-1 /readyz 'the disk hangs'
expect n-1 /healthz '^ok'
expect n-1 /metrics '^lockstep_disk_stalled_seconds 3[0-9]'
expect n-1 /overview 'the disk hangs'
expect n-1 /status 'the disk hangs'
expect n-2 /status 'the disk hangs'
expect n-2 /readyz '^ok'
sleep 8
expect n-1 /readyz '^ok'

for node in 1 2 3; do
  echo "fault 1$node stall-disk n-$node 36s" >/dev/lockstep
done
echo c | /adapter produce t --server n-2:9101 &
sleep 33
expect n-1 /status 'the disk hangs'
expect n-1 /readyz '^ok'
