# A single member of etcd 3.5.2 acknowledges a write before it is in the log, so a crash can lose it:
# https://github.com/etcd-io/etcd/issues/14370
servers:
  etcd:
    build: go.etcd.io/etcd/server/v3@v3.5.2
    args: --data-dir /var/lib/etcd --listen-client-urls http://${ip}:2379 --advertise-client-urls http://etcd:2379
clients:
  client:
    build: ./client
    args: etcd:2379
faults: [crash, slow-places]
warmup: 2s
