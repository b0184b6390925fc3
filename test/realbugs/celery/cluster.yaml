# One worker of Celery, with Redis as its broker.
settings:
  duration: [10s, 30s]
  pool: [prefork, threads]
servers:
  redis:
    run: /opt/release/bin/redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no --hz 1
    mount: {/opt/release: ./release}
    files: {/data/: }
  worker:
    <<: &python
      mount: {/opt/release: ./release, /app/tasks.py: ./tasks.py}
      env: {PYTHONPATH: "/opt/release/python:/app", PYTHONUNBUFFERED: 1}
      user: celery
    run: python3 -m celery --app tasks worker --pool ${pool} --concurrency 2 --loglevel info
    ready: test -e /tmp/ready
    faults: none # a restart would hide a worker that is stuck
clients:
  producer:
    <<: *python
    run: python3 /app/tasks.py
# After a power loss, Redis may refuse its torn file, which is not the fault of the queue.
faults: [crash, stop, pause, partition, client-cut, reset, silence, clog, slow-disk, stall-disk]
duration: ${duration}
settle: 4m
