# One PostgreSQL, at each of its levels. It keeps these promises, so every seed must pass.
settings:
  level: [serializable, snapshot-isolation, read-committed]
  isolation: [""] # check.sh sets a weaker one
servers:
  db:
    prepare: |
      initdb -D /data --auth trust --no-sync --wal-segsize 1 &&
      echo 'host all all all password' >> /data/pg_hba.conf &&
      echo "alter user postgres password 'secret'" | postgres --single -D /data -c password_encryption=md5 postgres
    run: |
      rm -f /data/postmaster.pid
      exec postgres -D /data -h 0.0.0.0 -k '' -c shared_buffers=2MB -c max_connections=30 -c deadlock_timeout=50ms -c recovery_init_sync_method=syncfs
    ready: pg_isready -h db
    user: postgres
    env: {PATH: "/usr/lib/postgresql/15/bin:/usr/bin", TZ: UTC}
clients:
  check:
    workload: postgres
    servers: db
    promises: ${level}
    args: -workers 3 -pause 60ms -password secret -isolation=${isolation}
    count: 2
warmup: 1s # so that there is something to lose
duration: 6s
