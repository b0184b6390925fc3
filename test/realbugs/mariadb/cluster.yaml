# One MariaDB, at each of its levels of isolation. Its manual promises a snapshot for REPEATABLE READ.
settings:
  level: [snapshot-isolation, serializable, read-committed]
  snapshot: ["OFF", "ON"]
servers:
  db:
    run: >
      mariadbd --no-defaults --basedir=/opt/release/usr --datadir=/data --socket=/tmp/socket --skip-grant-tables --skip-name-resolve
      --innodb-log-file-size=4M --innodb-buffer-pool-size=16M --innodb-snapshot-isolation=${snapshot}
    user: mysql
    files:
      /data/:
    env: {PATH: /opt/release/usr/sbin, LD_LIBRARY_PATH: "/opt/release/usr/lib/x86_64-linux-gnu:/opt/release/lib/x86_64-linux-gnu"}
    mount: {/opt/release: ./release}
clients:
  check: {workload: mysql, servers: db, promises: "${level}"}
warmup: 3s # the first start creates the files
duration: 5s
