install: redis
bugs:
  - id: empty-master
    url: https://redis.io/docs/latest/operate/oss_and_stack/management/replication/
    promise: Writes that two replicas have confirmed survive the restart of the master
    kind: setting
    bad: 7.0.4 appendonly=no
    fixed: 7.0.4 appendonly=yes
