# How each bug looks. The names are the ids of bugs.yaml, and those of the schedules found/new-NAME.json.
# With posix, a power loss can take the whole data folder, and that can look like most of these bugs.
- name: "14382"
  reason: Listing alarms advances the applied index, but not the one in the database.
  oracle: crash
  message: failed to recover v3 backend from snapshot
  settings: {members: 1, filesystem: journaling}
  log: ["client: list alarms: ", failed to find database snapshot file]

- name: "14370"
  reason: A single member answers before it has saved its log.
  message: [sees every revision that was seen, "follows revision * (a put of"]
  faults: crash|power-loss
  settings: {members: 1, filesystem: journaling}

- name: "18810"
  reason: A defragmentation that fails leaves no transaction open.
  oracle: crash
  message: nil pointer dereference
  stack: bbolt.(*Tx)
  log: failed to defragment * no space left on device

- name: "14685"
  reason: A member has ended soon after a defragmentation, and applies entries again.
  message: {regexp: '(?s)a write has one revision.* had the lower|a revision has the same changes'}
  settings: {filesystem: journaling}
  timeline: [info starting defragment, {regexp: '^(crash|power loss) of etcd|has crashed'}]
  within: 3s

- name: "14891"
  reason: The warning of a slow transaction reads a response that is missing.
  oracle: crash
  message: nil pointer dereference
  stack: warnOfExpensiveReadOnlyTxnRequest

- name: "15271"
  reason: A member has restored a snapshot.
  message: a watch never goes back in revisions
  settings: {filesystem: journaling}
  log: restored mvcc store

- name: "15247"
  reason: A leader with a stalled disk was replaced.
  message: a lease that is renewed in time stays
  settings: {filesystem: journaling}
  timeline: [became leader at term, stalled disk, became leader at term]

- name: "18089"
  reason: A compaction removes a deletion at its own revision.
  message: [{regexp: '(?s)a watch gets every event, or an error.* without the deletion of .*which is the revision of a compaction'}]

- name: "20221"
  reason: A member has restored a snapshot.
  message: a watch gets nothing older than its start
  settings: {filesystem: journaling}
  log: restored mvcc store

- name: "13766"
  reason: A member has ended between saving the applied index and the data. Other bugs need compactions or defragmentations.
  message: {regexp: 'sees every revision that was seen|a write has one revision|a revision has the same changes|members have equal hashes|a read shows each key|reported as corrupt'}
  faults: crash|power-loss
  settings: {members: 3, filesystem: journaling}
  log: "client: left out: *compact, defragment"

- name: "20418"
  reason: A read was retried.
  message: {regexp: '(?s)sees every revision that was seen.*\(a (range|transaction) of [^)]*\) (follows|is refused)'}
  settings: {filesystem: journaling}
  log: waiting for ReadIndex response took too long

- {name: new-canceled-watch, link: ../new-bugs.md, message: "not true: an event has the previous value, unless that is compacted"}
- {name: new-false-alarm, link: ../new-bugs.md, message: "not true: no member is reported as corrupt"}
- {name: new-first-start, link: ../new-bugs.md, message: "not true: every member serves reads and writes when the faults are over"}
- {name: new-previous-value, link: ../new-bugs.md, message: "not true: an event has the previous value, unless that is compacted"}
- {name: new-revoked-lease, link: ../new-bugs.md, message: "not true: a revoked lease has no keys, and cannot be renewed"}
- {name: new-silent-snapshot, link: ../new-bugs.md, message: "not true: every member serves reads and writes when the faults are over"}
- {name: new-time-to-live, link: ../new-bugs.md, message: "not true: no member calls a lease expired while it is renewed in time and has its key"}
