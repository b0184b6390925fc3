# Three servers on hashicorp/raft, with its TCP transport and its store for snapshots. go.mod names the release.
# A run costs in proportion to its messages, so most runs have a longer CommitTimeout than the default.
settings:
  duration: [15s, 8s]
  timeout: [500ms, 300ms, 300ms, 1s]
  commit-timeout: [200ms, 200ms, 200ms, 50ms]
  lease-percent: [50, 100]
  max-append-entries: [64, 4, 1]
  batch-apply: ["false", "true"]
  snapshot-threshold: [8192, 100, 10]
  trailing-logs: [10240, 50, 2]
  monotonic: ["false", "true"]
  rpcs-in-flight: [2, 2, 1, 16]
  rpc-timeout: [10s, 1s]
  pre-vote: ["true", "true", "false"]
  warmup: [1s, 1s, 1s, 0s] # BootstrapCluster does not promise to survive a crash
  filesystem: [journaling, journaling, journaling, posix]
servers:
  raft:
    build: ./server
    count: 3
    args: >
      --id ${name} --servers ${each raft ${name}=${ip}:8300} --listen :8080 --dir /var/lib/raft
      --timeout ${timeout} --commit-timeout ${commit-timeout} --lease-percent ${lease-percent} --pre-vote=${pre-vote}
      --max-append-entries ${max-append-entries} --batch-apply=${batch-apply}
      --snapshot-threshold ${snapshot-threshold} --trailing-logs ${trailing-logs} --monotonic=${monotonic}
      --rpcs-in-flight ${rpcs-in-flight} --rpc-timeout ${rpc-timeout}
clients:
  client:
    build: ./client
    args: ${each raft ${name}}
faults: [usual, flap, bridge, full-disk, fail-sync, sync-errors]
warmup: ${warmup}
filesystem: ${filesystem}
duration: ${duration}
settle: 100s # a leader waits for up to 10 s before it tries a follower again, and an exchange may take 10 more to time out
