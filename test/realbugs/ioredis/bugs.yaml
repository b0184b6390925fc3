install: ioredis
one-fault: true
bugs:
  - id: "1718"
    url: https://github.com/redis/ioredis/pull/1720
    promise: Each command gets an answer or an error
    bad: 5.3.0
    fixed: 5.3.1
