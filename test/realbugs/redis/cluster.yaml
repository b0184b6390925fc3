# One Redis that syncs each write before it answers.
settings:
  promise: [durable, strict-serializable, linearizable]
  rewrite-size: [64mb, 4kb]
  preamble: ["yes", "no"]
  filesystem: [journaling, posix]
servers:
  redis:
    run: >
      redis-server --protected-mode no --dir /var/lib --save '' --appendonly yes --appendfsync always
      --auto-aof-rewrite-min-size ${rewrite-size} --aof-use-rdb-preamble ${preamble}
    env: {PATH: /opt/release/bin}
    mount: {/opt/release: ./release}
clients:
  check: {workload: redis, servers: redis, promises: "${promise}"}
filesystem: ${filesystem}
sectors: atomic
duration: 5s
