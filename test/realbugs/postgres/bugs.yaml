install: postgres
bugs:
  - id: serializable
    url: https://jepsen.io/analyses/postgresql-12.3
    promise: Serializable transactions have a serial order
    bad: "12.3"
    fixed: "13.2"
    note: The cluster file was changed after seven seeds, only to make a restart cheaper.
  - id: failed-sync
    url: https://wiki.postgresql.org/wiki/Fsync_Errors
    promise: Committed rows survive a failed sync
    bad: "10.6"
    fixed: "11.3"
