# One MariaDB, at the levels that it really gives. Every seed must pass, but for the failures in mysql.known.yaml.
settings:
  level: [serializable, read-committed]
  isolation: [""] # check.sh sets a weaker one
servers:
  db:
    run: >
      mariadbd --no-defaults --basedir=/opt/release/usr --datadir=/data --socket=/tmp/socket --skip-grant-tables --skip-name-resolve
      --innodb-log-file-size=4M --innodb-buffer-pool-size=16M
    user: mysql
    files:
      /data/:
    env: {PATH: /opt/release/usr/sbin, LD_LIBRARY_PATH: "/opt/release/usr/lib/x86_64-linux-gnu:/opt/release/lib/x86_64-linux-gnu"}
    mount: {/opt/release: ../../../out/mariadb} # check.sh unpacks it
clients:
  check:
    workload: mysql
    servers: db
    promises: ${level}
    args: -workers 3 -pause 60ms -isolation=${isolation}
    count: 2
warmup: 3s # the first start creates the files
duration: 5s
accept: [unsupported-calls] # MariaDB tries asynchronous I/O and some socket options, and does without them
