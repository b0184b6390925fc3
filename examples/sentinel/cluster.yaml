# Redis with two replicas and three Sentinels, from Debian's packages. README.md says what the simulator finds.
servers:
  redis:
    count: 3
    prepare: test ${index} = 1 || echo 'replicaof 10.0.0.1 6379' >> /etc/redis.conf
    run: redis-server /etc/redis.conf
    ready: redis-cli ping
    files:
      /etc/redis.conf: |
        protected-mode no
        dir /var/lib
        appendonly yes
        appendfsync always
        repl-diskless-sync-delay 0
  sentinel:
    count: 3
    run: redis-server /etc/sentinel.conf --sentinel
    faults: none
    files:
      /etc/sentinel.conf: |
        sentinel monitor main 10.0.0.1 6379 2
        sentinel down-after-milliseconds main 1000
        sentinel failover-timeout main 5000
clients:
  check:
    workload: redis
    servers: ${each sentinel ${name}}
    promises: durable
    args: -sentinel main
faults: [crash, partition, pause]
warmup: 2s
