# A Python service on PostgreSQL and Redis, all from Debian's packages. README.md says what the simulator finds.
servers:
  db:
    prepare: |
      initdb -D /data --auth trust --no-sync &&
      echo 'host all all all trust' >> /data/pg_hba.conf &&
      echo 'create table charges (order_id int)' | postgres --single -D /data postgres
    run: rm -f /data/postmaster.pid; exec postgres -D /data -h 0.0.0.0 -k '' -c recovery_init_sync_method=syncfs
    ready: pg_isready -h db
    user: postgres
    env: {PATH: "/usr/lib/postgresql/15/bin:/usr/bin"}
  cache:
    run: redis-server --save "" --protected-mode no --loglevel warning
    ready: redis-cli ping
    faults: none
  shop:
    run: gunicorn --workers 2 --preload --bind :8080 --chdir /app shop:app
    mount: {/app: ./app}
    env: {PYTHONDONTWRITEBYTECODE: 1}
clients:
  buyer:
    run: python3 -u /app/buy.py
    mount: {/app: ./app}
faults: [crash, power-loss, partition, reset]
duration: 5s
