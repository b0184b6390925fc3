# A single member of etcd 3.5.2 acknowledges a write before it has synced its log, so a crash or a power loss can take it:
# https://github.com/etcd-io/etcd/issues/14370
servers:
  etcd:
    build: go.etcd.io/etcd/server/v3@v3.5.2
    args: --data-dir /var/lib/etcd --listen-client-urls http://${ip}:2379 --advertise-client-urls http://etcd:2379
clients:
  client:
    build: ./client
    args: etcd:2379
faults: [crash, power-loss]
warmup: 2s
sectors: atomic # etcd does not start again if a power loss has torn a sector of its log
