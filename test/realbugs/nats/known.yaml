# How each bug looks. The names are the ids of bugs.yaml, and those of the schedules found/new-NAME.json.
# With posix, a power loss can take the whole data folder, and that can look like most of these bugs.
- name: "7676"
  reason: A server has crashed during a purge, and finds no message when it starts.
  message: [a stream never reuses a sequence number, "got number 1, after"]
  faults: crash
  settings: {members: 1, filesystem: journaling}
  timeline: [nats-1 * (process *), nats-1 removes */__msgs__, Restored 0 messages]
  within: 5s

- &all-lose-power
  name: 7564/1
  reason: The report is about a cluster. A single server defers its syncs in the same way, and counts, too.
  promise: "not true: an acknowledged message stays in its stream"
  settings: {members: 1, sync: 2m}
  timeline: &loses-block {regexp: 'loses .*/streams/\w+/msgs/\d+\.blk'}
- <<: *all-lose-power
  name: 7564/3
  settings: {members: 3, sync: 2m, damage: none}
  timeline: ["power loss of nats-1, nats-2 and nats-3", *loses-block]
- <<: *all-lose-power
  name: 7564/5
  settings: {members: 5, sync: 2m, damage: none}
  timeline: ["power loss of nats-1, nats-2, nats-3, nats-4 and nats-5", *loses-block]

- name: "7567"
  reason: There was only one power loss, of one server, and it took entries of a Raft log.
  promise: "not true: all replicas have the same message under a sequence number"
  settings: {sync: [2m, 1s], damage: none, filesystem: journaling}
  timeline: [{regexp: '^power loss of nats-\d, [^n]'}, {regexp: 'loses .*/_js_/S-R[35]F-\w+/msgs/\d+\.blk'}]
  unless: [{regexp: '^power loss'}, {regexp: '^power loss'}]

- name: "7556"
  reason: A server has taken a stream for an orphan, because its snapshot of the metadata is damaged.
  promise: "not true: a stream exists until it is deleted"
  settings: {damage: minority, filesystem: journaling}
  timeline: [{regexp: 'damage on nats-\d: (rot|end lost) in \S+/_meta_/snapshots/snap'}, Snapshot corrupt, Detected orphaned stream]

- name: "8101"
  reason: A server has ended while it wrote a snapshot.
  promise: {regexp: 'again and again.*snapshot corrupt|every replica recovers after the faults$'}
  settings: {damage: none, filesystem: journaling}
  log: Snapshot corrupt, too short
  timeline: [{regexp: 'creates \S+/snapshots/snap\.[\d.]+tmp'}, {regexp: '^(crash|power loss) of nats'}]
  within: 1s

- name: "8475"
  reason: A compacted block was renamed before it was synced.
  promise: "not true: an acknowledged message stays in its stream"
  settings: {members: 1, sync: always, filesystem: journaling}
  timeline:
    - {regexp: 'renames \S+/msgs/\d+\.new to \S+\.blk'}
    - {regexp: 'loses unsynced bytes \S+ of \S+/streams/\w+/msgs/\d+\.(blk|new)'}

- name: "7594"
  reason: A server was paused for 30 seconds or more, and none has lost its power.
  promise: "not true: no replica lacks a message that another has"
  settings: {sync: [2m, 1s]}
  without: [power-loss, lost-end]
  timeline: {regexp: '^pause of nats-\d.*, for ([3-9]\d(\.\d+)?s|\d{3}s|\dm\d)'}

- {name: new-deleted-consumer, link: ../new-bugs.md, message: "not true: a deleted consumer does not return"}
- {name: new-deleted-stream, link: ../new-bugs.md, message: "not true: a deleted stream does not return"}
- {name: new-early-stop, link: ../new-bugs.md, message: "panic: *nil pointer dereference"}
- {name: new-empty-key, link: ../new-bugs.md, message: {regexp: 'panic: .*(slice bounds out of range|boundsError)'}}
- {name: new-endless-limit, link: ../new-bugs.md, message: "client has not ended"}
- {name: new-expiry, link: ../new-bugs.md, message: "not true: a stream never reuses a sequence number"}
- {name: new-interest, link: ../new-bugs.md, message: {regexp: 'not true: (no replica lacks a message|an acknowledged message stays in its stream)'}}
- {name: new-keyless-block, link: ../new-bugs.md, message: "not true: a stream exists until it is deleted"}
- {name: new-lagging-limits, link: ../new-bugs.md, message: "not true: all replicas remove the same messages when limits change"}
- {name: new-lifted-limit, link: ../new-bugs.md, message: "not true: a consumer gets every message"}
- {name: new-meta-sum, link: ../new-bugs.md, message: "not true: a stream exists until it is deleted"}
- {name: new-mirror, link: ../new-bugs.md, message: "not true: all readers get the same message for a sequence number"}
- {name: new-mirror-gap, link: ../new-bugs.md, message: "not true: a mirror gets every message of its stream"}
- {name: new-no-leader, link: ../new-bugs.md, message: "not true: a stream accepts messages after the faults"}
- {name: new-purge, link: ../new-bugs.md, message: "not true: a deleted or purged message does not return"}
- {name: new-purged-key, link: ../new-bugs.md, message: "not true: a deleted or purged message does not return"}
- {name: new-removals, link: ../new-bugs.md, message: "not true: all replicas remove the same messages"}
- {name: new-replayed-limits, link: ../new-bugs.md, message: "not true: all replicas remove the same messages when limits change"}
- {name: new-scale-up, link: ../new-bugs.md, message: "not true: a stream accepts messages after the faults"}
