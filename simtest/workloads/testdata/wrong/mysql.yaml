# MariaDB behind a proxy with a flaw. check.sh sets the flaw and the promise.
settings:
  flaw: [none]
  level: [durable]
servers:
  db:
    run: >
      mariadbd --no-defaults --basedir=/opt/release/usr --datadir=/data --socket=/tmp/socket --skip-grant-tables --skip-name-resolve
      --innodb-log-file-size=4M --innodb-buffer-pool-size=16M
    user: mysql
    files:
      /data/:
    env: {PATH: /opt/release/usr/sbin, LD_LIBRARY_PATH: "/opt/release/usr/lib/x86_64-linux-gnu:/opt/release/lib/x86_64-linux-gnu"}
    mount: {/opt/release: ../../../../out/mariadb} # check.sh unpacks it
  proxy:
    run: /usr/bin/python3 -S /app/sql_proxy.py mysql ${flaw}
    mount: {/app: ./}
clients:
  check: {workload: mysql, servers: "proxy", promises: "${level}"}
faults: none
duration: 3s
settle: 20s
accept: [unsupported-calls] # MariaDB tries asynchronous I/O and some socket options, and does without them
