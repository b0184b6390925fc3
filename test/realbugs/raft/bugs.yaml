module: github.com/hashicorp/raft
bugs:
  - id: "612"
    url: https://github.com/hashicorp/raft/issues/612
    promise: Every follower catches up
    bad: v1.7.3
    failure: 'not true: (every follower catches up|a leader accepts commands)'
    story: # a follower has refused entries, and two goroutines of the leader's pipeline wait for each other
      - 'failed to append to logs'
      - 'waits in \(\*netPipeline\)\.decodeResponses at net_transport\.go:852'
      - 'waits in \(\*netPipeline\)\.AppendEntries'
  - id: "606"
    url: https://github.com/hashicorp/raft/issues/606
    promise: A connected majority elects a leader
    bad: v1.7.0
    fixed: v1.7.1
    failure: 'not true: a connected majority elects a leader'
    story: # a server denies its pre-vote to the very one that it takes for the leader
      - "(?s)raft-1: Candidate.*rejecting pre-vote request since we have a leader[^\n]*leader-id=raft-1|\
        raft-2: Candidate.*rejecting pre-vote request since we have a leader[^\n]*leader-id=raft-2|\
        raft-3: Candidate.*rejecting pre-vote request since we have a leader[^\n]*leader-id=raft-3"
      - 'Follower in term \d+ with the leader "raft-\d"'
  - id: "696"
    url: https://github.com/hashicorp/raft/issues/696
    promise: A leader accepts commands once faults end
    bad: v1.7.3
    failure: '(?s)not true: a leader accepts commands.*leadership transfer in progress'
    story: # the transfer waits for a replication that has ended
      - 'waits in \(\*Raft\)\.leadershipTransfer at raft\.go:1002'
      - '(?s)starting leadership transfer.*entering follower state.*entering leader state'
  - id: "695"
    url: https://github.com/hashicorp/raft/issues/695
    promise: All servers apply the same commands
    bad: v1.7.3
    failure: 'not true: all servers apply the same commands'
    story: # a deposed leader has appended a command with the term of its successor
      - 'commands of term \d+ come from both'
    missed: >-
      Servers applied different commands in a few runs, but by their explanations through [another bug](new-bugs.md#hashicorpraft). A deposed leader must get
      the new leader's heartbeat and then a command before its own lease ends, and no fault aims at that moment.
new: # the failure of each schedule found/new-NAME.json
  compacted-prefix: 'not true: every follower catches up'
  emptied-log: 'panic: log not found'
  empty-append: 'not true: all servers apply the same commands'
  self-removal: 'not true: a connected majority elects a leader'
  stale-commit: 'not true: all servers apply the same commands'
  stale-voters: 'not true: a connected majority elects a leader'
  unstored-configuration: 'not true: each server can take over'
