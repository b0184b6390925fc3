# A Redis master with two replicas and three Sentinels. A write counts when WAIT has confirmed it on both replicas.
settings:
  appendonly: ["no", "yes"]
  down-after: [5000, 1000]
servers:
  redis: &redis
    count: 3
    prepare: test ${index} = 1 || echo 'replicaof 10.0.0.1 6379' >> /etc/redis.conf
    run: redis-server /etc/redis.conf --appendonly ${appendonly}
    ready: redis-cli ping
    files:
      /etc/redis.conf: |
        protected-mode no
        dir /var/lib
        save ""
        appendfsync always
        repl-diskless-sync-delay 0
    env: {PATH: "/opt/release/bin:/usr/bin"}
    mount: {/opt/release: ./release}
  sentinel:
    <<: *redis
    prepare:
    run: redis-server /etc/sentinel.conf --sentinel
    ready: redis-cli -p 26379 ping
    faults: none
    files:
      /etc/sentinel.conf: |
        sentinel monitor main 10.0.0.1 6379 2
        sentinel down-after-milliseconds main ${down-after}
        sentinel failover-timeout main 10000
clients:
  check:
    workload: redis
    servers: ${each sentinel ${name}}
    promises: durable
    args: -sentinel main -wait 2
warmup: 2s
duration: 8s
