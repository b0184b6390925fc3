# Two members of Patroni, and an etcd. In synchronous mode, no failover may lose a committed write.
# The timeouts are short, because each simulated second is expensive.
servers:
  etcd:
    build: go.etcd.io/etcd/server/v3@v3.5.21
    args: --data-dir /var/lib/etcd --listen-client-urls http://${ip}:2379 --advertise-client-urls http://${ip}:2379 --log-level error
    ready: sleep 1 # otherwise Patroni asks too early, and waits for five seconds
    faults: none
  first: &member
    # A standby copies every file, and two thirds of them belong to the templates.
    prepare: |
      initdb -D /data --auth trust --no-sync --wal-segsize 1 &&
      printf 'host %s all all trust\n' all replication >> /data/pg_hba.conf &&
      printf '%s\n' 'update pg_database set datistemplate = false' 'drop database template0' 'drop database template1' |
        postgres --single -F -D /data postgres
    run: python3 -u -m patroni /etc/patroni.yaml
    ready: test -f /data/pg_wal/00000002.history # it has taken the lead
    user: postgres
    env: {PATH: "/opt/release/bin:/usr/bin", PYTHONPATH: /opt/release/python, TZ: UTC}
    mount: {/opt/release: ./release}
    files:
      /etc/patroni.yaml: |
        scope: main
        name: ${name}
        restapi: {listen: "0.0.0.0:8008", connect_address: "${ip}:8008"}
        etcd3: {host: "etcd:2379"}
        watchdog: {mode: "off"}
        bootstrap:
          dcs:
            ttl: 5
            loop_wait: 1
            retry_timeout: 2
            synchronous_mode: true
            postgresql: {use_pg_rewind: true, parameters: {max_connections: 30, shared_buffers: 2MB, wal_retrieve_retry_interval: 500ms}}
        postgresql:
          listen: 0.0.0.0:5432
          connect_address: ${ip}:5432
          data_dir: /data
          pgpass: /tmp/pgpass
          parameters: {unix_socket_directories: ""}
          basebackup: [no-sync, checkpoint: fast]
          authentication: {superuser: {username: postgres}, replication: {username: postgres}}
  second:
    <<: *member
    prepare:
    ready: test -f /data/postmaster.opts
clients:
  check:
    workload: postgres
    servers: [first, second]
    promises: durable
    args: -workers 2 -pause 500ms -timeout 2s
faults: [pause, crash, partition]
warmup: 5s # until the standby is synchronous
duration: 30s
settle: 1m
