# PostgreSQL behind a proxy with a flaw. check.sh sets the flaw and the promise.
settings:
  flaw: [none]
  level: [durable]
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
  proxy:
    run: /usr/bin/python3 -S /app/sql_proxy.py postgres ${flaw}
    mount: {/app: ./}
clients:
  check: {workload: postgres, servers: "proxy", promises: "${level}", args: -password secret}
faults: none
duration: 1s
settle: 20s
