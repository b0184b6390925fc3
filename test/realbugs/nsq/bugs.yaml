module: github.com/nsqio/nsq
bugs:
  - id: "diskqueue-28"
    url: https://github.com/nsqio/go-diskqueue/issues/28
    promise: Messages in the queue's file are delivered
    bad: v1.2.1
    fixed: v1.3.0
