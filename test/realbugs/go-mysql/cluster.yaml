# A program with Go's driver for MySQL, and a MariaDB. go.mod names the release of the driver.
servers:
  db:
    run: >
      mariadbd --no-defaults --basedir=/opt/release/usr --datadir=/data --socket=/tmp/socket --skip-grant-tables --skip-name-resolve
      --innodb-log-file-size=4M --innodb-buffer-pool-size=16M
    user: mysql
    files: {/data/shop/: }
    env: {PATH: /opt/release/usr/sbin, LD_LIBRARY_PATH: "/opt/release/usr/lib/x86_64-linux-gnu:/opt/release/lib/x86_64-linux-gnu"}
    mount: {/opt/release: ./release}
clients:
  app: {build: ./app}
warmup: 1s # the first start creates the files and the table
