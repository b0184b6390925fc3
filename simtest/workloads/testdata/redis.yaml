# One Redis that syncs each write before it answers. Every seed must pass.
settings:
  level: [strict-serializable, linearizable, durable]
  appendfsync: [always] # check.sh sets a weaker one
servers:
  redis:
    run: redis-server --protected-mode no --requirepass secret --dir /var/lib --appendonly yes --appendfsync ${appendfsync}
clients:
  check:
    workload: redis
    servers: redis
    promises: ${level}
    args: -workers 2 -password secret
    count: 2
sectors: atomic
warmup: 1s
duration: 6s
