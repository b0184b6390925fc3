servers:
  etcd:
    build: go.etcd.io/etcd/server/v3@v3.5.21
    count: 3
    args: >
      --name ${name} --data-dir /var/lib/etcd
      --listen-client-urls http://${ip}:2379 --advertise-client-urls http://${name}:2379
      --listen-peer-urls http://${ip}:2380 --initial-advertise-peer-urls http://${name}:2380
      --initial-cluster ${each etcd ${name}=http://${name}:2380}
clients:
  client:
    build: ./client
    args: ${each etcd ${name}:2379}
warmup: 3s # a crash during its very first start can leave a member unusable
sectors: atomic # etcd does not start again if a power loss has torn a sector of its log
settle: 10m # members notice a silent connection only through TCP keep-alive, which takes minutes
