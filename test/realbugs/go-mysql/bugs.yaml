module: github.com/go-sql-driver/mysql
install: mariadb
server: "10.11"
one-fault: true
bugs:
  - id: "582"
    url: https://github.com/go-sql-driver/mysql/issues/582
    promise: One `Exec` runs at most once
    bad: v1.3.0
    fixed: v1.4.0
