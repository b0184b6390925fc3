# How each bug looks. The names are the ids of bugs.yaml, and those of the schedules found/new-NAME.json.
- name: diskqueue-28
  reason: >-
    The queue had saved its positions before the crash. Afterwards it writes into its old file, and its reader meets a
    mixture of old and new messages. A crash before the first save is another bug, which v1.3.0 still has.
  promise: {regexp: 'not true: (a message on disk survives a restart|a running nsqd delivers every message)'}
  message: channel-0 of topic-0 misses
  timeline:
    - {regexp: 'to /var/lib/nsq/topic-0:channel-0\.diskqueue\.meta\.dat$'}
    - {regexp: '^crash of nsqd'}
    - writeOne() opened /var/lib/nsq/topic-0:channel-0.diskqueue.000000.dat
    - topic-0:channel-0.diskqueue.000000.dat - invalid message read size

- {name: new-consumer-stop, link: ../new-bugs.md, message: "panic: send on closed channel"}
- {name: new-first-metadata, link: ../new-bugs.md, message: "not true: a running nsqd delivers every message"}
- {name: new-second-kill, link: ../new-bugs.md, message: "not true: a running nsqd delivers every message"}
- {name: new-topic-pump, link: ../new-bugs.md, message: "not true: a message on disk survives a restart"}
