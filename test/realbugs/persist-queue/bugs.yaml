install: persist-queue
one-fault: true
bugs:
  - id: "180"
    url: https://github.com/peter-wangxu/persist-queue/issues/180
    promise: The queue opens again
    bad: 1.1.0
