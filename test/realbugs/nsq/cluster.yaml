# One nsqd. It shares nothing with others, so more would add nothing.
settings:
  duration: [8s, 8s, 15s]
  mem-queue-size: [0, 5, 10000]
  max-bytes-per-file: [104857600, 100000, 5000]
  sync-every: [2500, 20, 1]
  sync-timeout: [2s, 200ms]
  warmup: [1s, 1s, 1s, 0s] # nsqd saves its list of channels after it has answered
  filesystem: [journaling, journaling, journaling, posix] # only matters if you add power-loss
servers:
  nsqd:
    build: github.com/nsqio/nsq/apps/nsqd@v1.3.0
    args: >
      --data-path /var/lib/nsq --mem-queue-size ${mem-queue-size} --max-bytes-per-file ${max-bytes-per-file}
      --sync-every ${sync-every} --sync-timeout ${sync-timeout}
    files:
      /var/lib/nsq/:
clients:
  client:
    build: ./client
    args: --host nsqd --mem-queue-size ${mem-queue-size}
# NSQ promises nothing if the operating system or the disk fails, so there are no power losses.
faults: [crash, stop, pause, slow-places, client-cut, reset, silence, clog, degrade, slow-disk, stall-disk, drift]
warmup: ${warmup}
filesystem: ${filesystem}
duration: ${duration}
settle: 90s
