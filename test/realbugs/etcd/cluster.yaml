settings: # shrinking tries the first values, which are etcd's defaults
  members: [1, 3, 3]
  election-timeout: [1000, 500, 250]
  snapshot-count: [100000, 1000, 100, 20, 5]
  catch-up-entries: [5000, 100, 5]
  batch-interval: [100ms, 100ms, 10ms, 2s]
  batch-limit: [10000, 10000, 20, 1]
  compaction-batch: [1000, 10, 2]
  progress-interval: [10m, 500ms]
  pre-vote: [true, true, false]
servers:
  etcd:
    build: go.etcd.io/etcd/server/v3@v3.7.5
    count: ${members}
    args: >
      --name ${name} --data-dir /var/lib/etcd
      --listen-client-urls http://${ip}:2379 --advertise-client-urls http://${name}:2379
      --listen-peer-urls http://${ip}:2380 --initial-advertise-peer-urls http://${name}:2380
      --initial-cluster ${each etcd ${name}=http://${name}:2380}
      --heartbeat-interval 50 --election-timeout ${election-timeout} --pre-vote=${pre-vote}
      --snapshot-count ${snapshot-count}
      --backend-batch-interval ${batch-interval} --backend-batch-limit ${batch-limit}
      --enable-grpc-gateway=false
    env: # 3.5 and 3.7 have other names for these, and both only warn of a variable that they do not know
      ETCD_SNAPSHOT_CATCHUP_ENTRIES: ${catch-up-entries}
      ETCD_EXPERIMENTAL_SNAPSHOT_CATCHUP_ENTRIES: ${catch-up-entries}
      ETCD_COMPACTION_BATCH_LIMIT: ${compaction-batch}
      ETCD_EXPERIMENTAL_COMPACTION_BATCH_LIMIT: ${compaction-batch}
      ETCD_WATCH_PROGRESS_NOTIFY_INTERVAL: ${progress-interval}
      ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: ${progress-interval}
clients:
  client:
    build: ./client
    args: ${each etcd ${name}:2379}
faults: [usual, full-disk]
warmup: 1500ms # a crash during its very first start can leave a member unusable
duration: 10s
sectors: atomic # etcd does not start again if a power loss has torn a sector of its log
settle: 20m # the client gives up sooner, and says what it has waited for
