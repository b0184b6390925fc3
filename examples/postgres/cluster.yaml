# PostgreSQL with a standby, from Debian's packages. README.md says what the simulator finds.
settings:
  commit: ["on", "off"]
servers:
  primary: &postgres
    prepare: |
      initdb -D /data --auth trust --no-sync --wal-segsize 1 &&
      printf 'host %s all all trust\n' all replication >> /data/pg_hba.conf &&
      echo 'create table acknowledged (n int primary key)' | postgres --single -D /data postgres
    run: |
      rm -f /data/postmaster.pid
      exec postgres -D /data -h 0.0.0.0 -k '' -c synchronous_commit=${commit} -c recovery_init_sync_method=syncfs
    ready: pg_isready -h ${name}
    user: postgres
    env: &env {PATH: "/usr/lib/postgresql/15/bin:/usr/bin", PGUSER: postgres, PGCONNECT_TIMEOUT: 3}
  standby:
    <<: *postgres
    prepare:
    run: |
      test -d /data || { rm -rf /copy; pg_basebackup -h primary -D /copy -R -c fast --no-sync && sync && mv /copy /data && sync; }
      rm -f /data/postmaster.pid
      exec postgres -D /data -h 0.0.0.0 -k '' -c recovery_init_sync_method=syncfs
clients:
  client:
    run: sh /client.sh
    mount: {/client.sh: ./client.sh}
    env: *env
faults: [crash, kill-child, power-loss, partition]
duration: 4s
