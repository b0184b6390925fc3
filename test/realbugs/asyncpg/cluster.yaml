# A small pool of asyncpg, and its PostgreSQL.
settings:
  size: [2, 1]
servers:
  db:
    # Recovery syncs every file, and two thirds of them belong to the templates.
    prepare: |
      initdb -D /data --auth trust --nosync && echo 'host all all all trust' >> /data/pg_hba.conf &&
      printf '%s\n' 'update pg_database set datistemplate = false' 'drop database template0' 'drop database template1' |
        postgres --single -F -D /data postgres
    # A clean stop is a fast shutdown, as with pg_ctl.
    run: |
      rm -f /data/postmaster.pid
      trap 'kill -INT $!; wait; exit' TERM
      postgres -D /data -h 0.0.0.0 -k '' -c shared_buffers=4MB -c max_connections=30 &
      wait $!
    ready: pg_isready -h db
    user: postgres
    env: {PATH: "/opt/release/bin:/usr/bin", TZ: UTC}
    mount: {/opt/release: ./release}
clients:
  app:
    run: python3 -u /app/queries.py ${size}
    mount: {/opt/release: ./release, /app/queries.py: ./queries.py}
    env: {PYTHONPATH: /opt/release/python}
