# A user's project, for the tests of sweeps. The seeds without syncs lose writes, and the others pass.
settings:
  appendfsync: [always, "no"]
servers:
  redis:
    run: redis-server /conf/redis.conf --appendfsync ${appendfsync}
    mount: {/conf: conf}
clients:
  check: {workload: redis, servers: redis, promises: durable}
faults: [power-loss]
sectors: atomic
warmup: 1s
duration: 6s
