install: postgres
bugs:
  - id: serializable
    url: https://jepsen.io/analyses/postgresql-12.3
    promise: Serializable transactions have a serial order
    earlier: 1 server; partition, at `acc26355`
    bad: "12.3"
    fixed: "13.2"
  - id: failed-sync
    url: https://wiki.postgresql.org/wiki/Fsync_Errors
    promise: Committed rows survive a failed sync
    bad: "10.6"
    fixed: "11.3"
    missed: >-
      The simulator can show the loss: a script that inserts rows once loses all
      of them, with a failed sync and a power loss aimed by hand. With the workload, 14 such runs lost nothing, probably
      because its updates and `VACUUM` write the same few pages again.
