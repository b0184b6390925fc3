# How each bug looks. The names are the ids of bugs.yaml, and those of the schedules found/new-NAME.json.
- name: "612"
  reason: A follower has refused entries, and two goroutines of the leader's pipeline wait for each other.
  promise: {regexp: 'not true: (every follower catches up|a leader accepts commands)'}
  settings: {filesystem: journaling}
  log:
    - failed to append to logs
    - waits in (*netPipeline).decodeResponses at net_transport.go:852
    - waits in (*netPipeline).AppendEntries

- &denied-pre-vote
  name: 606/1
  reason: A server denies its pre-vote to the very one that it takes for the leader.
  promise: "not true: a connected majority elects a leader"
  message: ["raft-1: Candidate", &follower 'Follower in term * with the leader "raft-']
  settings: {filesystem: journaling}
  log: rejecting pre-vote request since we have a leader*leader-id=raft-1
- <<: *denied-pre-vote
  name: 606/2
  message: ["raft-2: Candidate", *follower]
  log: rejecting pre-vote request since we have a leader*leader-id=raft-2
- <<: *denied-pre-vote
  name: 606/3
  message: ["raft-3: Candidate", *follower]
  log: rejecting pre-vote request since we have a leader*leader-id=raft-3

- name: "696"
  reason: The transfer of leadership waits for a replication that has ended.
  promise: "not true: a leader accepts commands"
  message: leadership transfer in progress
  settings: {filesystem: journaling}
  log: waits in (*Raft).leadershipTransfer at raft.go:1002
  timeline: [starting leadership transfer, entering follower state, entering leader state]

- name: "695"
  reason: A deposed leader has appended a command with the term of its successor.
  promise: "not true: all servers apply the same commands"
  settings: {filesystem: journaling}
  log: commands of term * come from both

- {name: new-compacted-prefix, link: ../new-bugs.md, message: "not true: every follower catches up"}
- {name: new-emptied-log, link: ../new-bugs.md, message: "panic: log not found"}
- {name: new-empty-append, link: ../new-bugs.md, message: "not true: all servers apply the same commands"}
- {name: new-self-removal, link: ../new-bugs.md, message: "not true: a connected majority elects a leader"}
- {name: new-stale-commit, link: ../new-bugs.md, message: "not true: all servers apply the same commands"}
- {name: new-stale-voters, link: ../new-bugs.md, message: "not true: a connected majority elects a leader"}
- {name: new-unstored-configuration, link: ../new-bugs.md, message: "not true: each server can take over"}
