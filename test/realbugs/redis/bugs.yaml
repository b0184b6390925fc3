install: redis
bugs:
  - id: "10737"
    url: https://github.com/redis/redis/pull/10737
    promise: Acknowledged writes survive a power loss, and the server starts again
    bad: 7.0.0
    fixed: 7.0.4
    note: >-
      The run needs `filesystem: posix`. Both releases can then also lose the whole folder `appendonlydir`, whose creation
      they do not sync. The pattern excludes that.
