# One worker of RQ on one queue, and its Redis.
servers:
  redis:
    run: /opt/release/bin/redis-server --dir /data --appendonly yes --appendfsync always --protected-mode no --hz 1
    mount: {/opt/release: ./release}
    files: {/data/: }
  worker:
    <<: &python
      mount: {/opt/release: ./release, /app/jobs.py: ./jobs.py}
      env: {PYTHONPATH: /opt/release/python, PYTHONUNBUFFERED: 1}
    # The worker exits after most errors, and expects a supervisor to start it again.
    run: while true; do python3 /opt/release/python/bin/rq worker --url redis://redis; sleep 1; done
    faults: none # the bug is about its connection
clients:
  producer:
    <<: *python
    run: python3 /app/jobs.py
# After a power loss, Redis may refuse its torn file, which is not the fault of the queue.
faults: [crash, stop, pause, partition, client-cut, reset, silence, clog, slow-disk, stall-disk]
settle: 40m
