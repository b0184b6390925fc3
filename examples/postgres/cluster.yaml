# PostgreSQL with a standby, from Debian's packages. README.md says what the simulator finds.
settings:
  commit: ["on", "off"]
servers:
  primary: &postgres
    prepare: |
      initdb -D /data --auth trust --no-sync --wal-segsize 1 &&
      printf 'host %s all all trust\n' all replication >> /data/pg_hba.conf
    run: |
      rm -f /data/postmaster.pid
      exec postgres -D /data -h 0.0.0.0 -k '' -c synchronous_commit=${commit} -c recovery_init_sync_method=syncfs
    ready: pg_isready -h ${name}
    user: postgres
    env: {PATH: "/usr/lib/postgresql/15/bin:/usr/bin", PGUSER: postgres, PGCONNECT_TIMEOUT: 3}
  standby:
    <<: *postgres
    prepare:
    run: |
      test -d /data || { rm -rf /copy; pg_basebackup -h primary -D /copy -R -c fast --no-sync && sync && mv /copy /data && sync; }
      rm -f /data/postmaster.pid
      exec postgres -D /data -h 0.0.0.0 -k '' -c recovery_init_sync_method=syncfs
clients:
  check:
    workload: postgres
    servers: [primary, standby]
    promises: serializable
faults: [crash, kill-child, power-loss, partition]
warmup: 1s
duration: 4s
