# NATS with JetStream and file storage. The client draws its streams, sizes and operations itself.
settings:
  members: [1, 1, 1, 1, 1, 3, 3, 3, 3, 5] # small clusters are cheaper
  sync: [always, always, always, 2m, 2m, 1s] # 2m is the default
  encryption: ["", "", "", "", "", "key: secret"]
  damage: [none, none, minority]
  duration: [20s, 20s, 20s, 20s, 45s, 150s] # elections take 4 to 9 s, and snapshots and syncs come every two minutes
  warmup: [10s, 10s, 10s, 0s] # the servers find each other, and elect their first leader
  filesystem: [journaling, journaling, journaling, posix]
servers:
  nats:
    build: github.com/nats-io/nats-server/v2@v2.15.3
    count: ${members}
    args: --config /etc/nats.conf
    files:
      /etc/nats.conf: |
        server_name: ${name}
        jetstream {
          store_dir: /var/lib/nats
          sync_interval: "${sync}"
          ${encryption}
        }
        accounts { $SYS { users: [{user: operator, password: secret}] } }
        include "members-${members}.conf"
      /etc/members-1.conf: "# A single server is no cluster.\n"
      /etc/members-3.conf: &cluster |
        cluster { name: test, port: 6222, routes: [${each nats "nats://${name}:6222"}] }
      /etc/members-5.conf: *cluster
clients:
  client:
    build: ./client
    args: -servers ${each nats ${name}:4222} -sync ${sync} -damage ${damage} -duration ${duration}
faults: [usual, rot, lost-end]
damage: ${damage}
sectors: atomic
warmup: ${warmup}
filesystem: ${filesystem}
duration: ${duration}
settle: 7m
