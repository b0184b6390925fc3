module: github.com/hashicorp/raft
bugs:
  - id: "612"
    url: https://github.com/hashicorp/raft/issues/612
    promise: Every follower catches up
    earlier: 3 servers; slow-places, sync-errors, at `74781e88`
    bad: v1.7.3
  - id: "606"
    url: https://github.com/hashicorp/raft/issues/606
    promise: A connected majority elects a leader
    earlier: 3 servers; slow-places, 3 × clog, crash, fail-sync, at `74781e88`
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
