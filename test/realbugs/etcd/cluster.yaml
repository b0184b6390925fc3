settings: # shrinking tries the first values, which are etcd's defaults
  members: [1, 3, 3]
  duration: [8s, 5s, 3s]
  election-ms: [1000, 500, 250, 250]
  snapshot-count: [100000, 100, 20, 5, 5]
  catch-up-entries: [5000, 50, 5, 5]
  batch-ms: [100, 100, 10, 2000]
  batch-limit: [10000, 10000, 10000, 20, 1]
  compaction-batch: [1000, 10, 2]
  progress-ms: [600000, 500]
  corrupt-check-ms: [0, 0, 0, 1000]
  pre-vote: [true, true, false]
  warmup: [3s, 3s, 3s, 0s] # without it, a crash during its very first start can leave a member unusable
  filesystem: [journaling, journaling, journaling, posix]
servers:
  etcd:
    build: go.etcd.io/etcd/server/v3@v3.7.5
    count: ${members}
    args: --config-file /etc/etcd.yaml
    env: {GOGC: "400"} # makes runs cheaper
    files:
      # Releases have different names for some keys, and ignore those that they do not know. Intervals are in nanoseconds.
      /etc/etcd.yaml: |
        name: ${name}
        data-dir: /var/lib/etcd
        listen-client-urls: http://${ip}:2379
        advertise-client-urls: http://${name}:2379
        listen-peer-urls: http://${ip}:2380
        initial-advertise-peer-urls: http://${name}:2380
        initial-cluster: ${each etcd ${name}=http://${name}:2380}
        enable-grpc-gateway: false
        heartbeat-interval: 50
        election-timeout: ${election-ms}
        pre-vote: ${pre-vote}
        snapshot-count: ${snapshot-count}
        snapshot-catchup-entries: ${catch-up-entries}
        experimental-snapshot-catch-up-entries: ${catch-up-entries}
        SnapshotCatchUpEntries: ${catch-up-entries}
        backend-batch-interval: ${batch-ms}000000
        backend-batch-limit: ${batch-limit}
        compaction-batch-limit: ${compaction-batch}
        experimental-compaction-batch-limit: ${compaction-batch}
        watch-progress-notify-interval: ${progress-ms}000000
        experimental-watch-progress-notify-interval: ${progress-ms}000000
        corrupt-check-time: ${corrupt-check-ms}000000
        experimental-corrupt-check-time: ${corrupt-check-ms}000000
clients:
  client:
    build: ./client
    args: ${each etcd ${name}:2379}
faults: [usual, full-disk]
warmup: ${warmup}
filesystem: ${filesystem}
duration: ${duration}
sectors: atomic # etcd does not start again if a power loss has torn a sector of its log
settle: 6m # members notice a silent connection only through TCP keep-alive
