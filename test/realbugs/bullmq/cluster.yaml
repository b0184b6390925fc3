# One worker of BullMQ, and its Redis.
settings:
  duration: [10s, 30s]
  drain-delay: [5, 1]
  concurrency: [1, 4]
servers:
  redis:
    run: /opt/release/bin/redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no --hz 1
    mount: {/opt/release: ./release}
    files: {/data/: }
  worker:
    run: node /app/jobs.mjs work ${drain-delay} ${concurrency}
    mount: &app {/app/node_modules: ./release/node_modules, /app/jobs.mjs: ./jobs.mjs}
    ready: test -e /tmp/ready
    faults: none # a restart would hide a worker that is stuck
clients:
  producer:
    run: node /app/jobs.mjs produce
    mount: *app
# After a power loss, Redis may refuse its torn file, which is not the fault of the queue.
faults: [crash, stop, pause, partition, client-cut, reset, silence, clog, slow-disk, stall-disk]
duration: ${duration}
settle: 4m
