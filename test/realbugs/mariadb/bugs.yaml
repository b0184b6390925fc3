install: mariadb
bugs:
  - id: repeatable-read
    url: https://jepsen.io/analyses/mysql-8.0.34
    promise: At REPEATABLE READ, no update is lost
    kind: setting
    bad: 10.11 snapshot=OFF
    fixed: 10.11 snapshot=ON
