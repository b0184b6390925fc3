# One PostgreSQL, at each of its levels of isolation. It promises to keep committed rows even if the disk reports errors.
settings:
  level: [serializable, serializable, snapshot-isolation, read-committed]
  faults: [usual, "power-loss crash stop fail-sync sync-errors full-disk"]
  buffers: [4MB, 256kB]
  pause: [100ms, 30ms]
servers:
  db:
    # Recovery syncs every file, and two thirds of them belong to the templates.
    prepare: |
      initdb -D /data --auth trust --nosync && echo 'host all all all trust' >> /data/pg_hba.conf &&
      printf '%s\n' 'update pg_database set datistemplate = false' 'drop database template0' 'drop database template1' |
        postgres --single -F -D /data postgres
    run: |
      rm -f /data/postmaster.pid
      exec postgres -D /data -h 0.0.0.0 -k '' -c shared_buffers=${buffers} -c max_connections=30 -c deadlock_timeout=50ms
    ready: pg_isready -h db
    user: postgres
    env: {PATH: "/opt/release/bin:/usr/bin", TZ: UTC}
    mount: {/opt/release: ./release}
clients:
  check:
    workload: postgres
    servers: db
    promises: ${level}
    args: -workers 6 -pause ${pause}
faults: ${faults}
duration: 5s
