module: github.com/hashicorp/raft
bugs:
  - id: "612"
    url: https://github.com/hashicorp/raft/issues/612
    promise: Every follower catches up
    bad: v1.7.3
  - id: "606"
    url: https://github.com/hashicorp/raft/issues/606
    promise: A connected majority elects a leader
    bad: v1.7.0
    fixed: v1.7.1
  - id: "696"
    url: https://github.com/hashicorp/raft/issues/696
    promise: A leader accepts commands once faults end
    bad: v1.7.3
  - id: "695"
    url: https://github.com/hashicorp/raft/issues/695
    promise: All servers apply the same commands
    bad: v1.7.3
    missed: >-
      Servers applied different commands in a few runs, but by their explanations through [another bug](new-bugs.md#hashicorpraft). A deposed leader must get
      the new leader's heartbeat and then a command before its own lease ends, and no fault aims at that moment.
