module: github.com/nsqio/nsq
bugs:
  - id: "diskqueue-28"
    url: https://github.com/nsqio/go-diskqueue/issues/28
    promise: Messages in the queue's file are delivered
    bad: v1.2.1
    fixed: v1.3.0
    failure: '(?s)not true: (a message on disk survives a restart|a running nsqd delivers every message).*channel-0 of topic-0 misses'
    # The queue had saved its positions before the crash. Afterwards it writes into its old file, and its reader meets a
    # mixture of old and new messages. A crash before the first save is another bug, which v1.3.0 still has.
    story:
      - "(?s)to /var/lib/nsq/topic-0:channel-0.diskqueue.meta.dat\n.*crash of nsqd.*\
        writeOne.. opened /var/lib/nsq/topic-0:channel-0.diskqueue.000000.dat.*\
        topic-0:channel-0.diskqueue.000000.dat - invalid message read size"
new: # the failure of each schedule found/new-NAME.json
  consumer-stop: 'panic: send on closed channel'
  first-metadata: 'not true: a running nsqd delivers every message'
  second-kill: 'not true: a running nsqd delivers every message'
  topic-pump: 'not true: a message on disk survives a restart'
