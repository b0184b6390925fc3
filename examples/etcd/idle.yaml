# Three members of etcd without clients or faults. A benchmark measures with it what waiting costs.
servers:
  etcd:
    build: go.etcd.io/etcd/server/v3@v3.5.21
    count: 3
    args: >
      --name ${name} --data-dir /var/lib/etcd
      --listen-client-urls http://${ip}:2379 --advertise-client-urls http://${name}:2379
      --listen-peer-urls http://${ip}:2380 --initial-advertise-peer-urls http://${name}:2380
      --initial-cluster ${each etcd ${name}=http://${name}:2380}
faults: none
duration: 10m
