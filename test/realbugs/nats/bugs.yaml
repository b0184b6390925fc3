module: github.com/nats-io/nats-server/v2
# The name of a promise ends in "also with periodic syncs" unless sync_interval is always, and in "also with damage on
# a minority" if disks may be damaged. In a story, each fault is marked with "!". So (?:[^!]|![ !.]*(?:[^ !.p]|pa))*
# matches any part of it without a power loss: "partition" and "pause" are the only other faults that begin with p.
bugs:
  - id: "7676"
    url: https://github.com/nats-io/nats-server/pull/7676
    promise: A stream never reuses sequence numbers
    bad: v2.12.1
    fixed: v2.14.0
    failure: 'a stream never reuses a sequence number'
    story:
      - 'members=1,'
      - 'got number 1, after'
      - '! +crash of nats-1.*\n(?:.*\n){0,60}.*nats-1 removes \S+/__msgs__.*\n(?:.*\n){0,20}.*Restored 0 messages'
    # The saved time is that of the seeds 1 to 483, 2001 and 2002. It leaves out some chosen seeds up to 944, which missed it, too.
    missed: Few crashes fall between the calls of a complete purge that matter.
  - id: "7564"
    url: https://github.com/nats-io/nats-server/issues/7564
    promise: Acknowledged messages survive a power loss of all servers
    bad: v2.12.1 # The report is about a cluster. A single server defers its syncs in the same way, and counts, too.
    failure: '(?m)an acknowledged message stays in its stream, also with periodic syncs$'
    story:
      - '(?s)members=1, sync=2m|members=3, sync=2m.*power loss of nats-1, nats-2 and nats-3|members=5, sync=2m.*power loss of nats-1, nats-2, nats-3, nats-4 and nats-5'
      - 'loses .*/streams/\w+/msgs/\d+\.blk'
  - id: "7567"
    url: https://github.com/nats-io/nats-server/issues/7567
    promise: All replicas have the same messages after a power loss of one server
    bad: v2.12.1
    failure: '(?m)all replicas have the same message under a sequence number, also with periodic syncs$'
    story:
      - '\A(?:[^!]|![ !.]*(?:[^ !.p]|pa))*![ !.]*power loss of nats-\d, [^n](?:[^!]|![ !.]*(?:[^ !.p]|pa))*\z'
      - 'loses .*/_js_/S-R[35]F-\w+/msgs/\d+\.blk'
    missed: >-
      It takes one power loss while a replica lags, and then the absence of those that are current. Replicas do differ in some
      runs, but these have other faults too, and the sweep judges an explanation before shrinking.
  - id: "7556"
    url: https://github.com/nats-io/nats-server/issues/7556
    promise: Damage on a minority deletes no stream
    bad: v2.12.1
    fixed: v2.14.0
    failure: 'a stream exists until it is deleted.*, also with damage on a minority'
    story:
      - '(?s)damage on nats-\d: (rot|end lost) in \S+/_meta_/snapshots/snap.*Snapshot corrupt.*Detected orphaned stream'
  - id: "8101"
    url: https://github.com/nats-io/nats-server/pull/8101
    promise: A killed server recovers
    bad: v2.14.0
    fixed: v2.14.5 # The first release with the fix is 2.14.1. This one needs no further build.
    failure: '(?m)^exit: .*snapshot corrupt|every replica recovers after the faults(, also with periodic syncs)?$'
    story:
      - 'damage=none'
      - 'creates \S+/snapshots/snap\.[\d.]+tmp.*\n(?:.*\n){0,5}.*! [ !.]*(crash|power loss) of nats(?s:.*)Snapshot corrupt, too short'
  - id: "8475"
    url: https://github.com/nats-io/nats-server/pull/8475
    promise: Acknowledged messages survive the compaction of their block
    bad: v2.14.5
    fixed: v2.15.0 # The first release with the fix is 2.14.6.
    failure: '(?m)an acknowledged message stays in its stream$'
    story:
      - 'members=1,'
      - '(?s)renames \S+/msgs/\d+\.new to \S+\.blk.*loses unsynced bytes \S+ of \S+/streams/\w+/msgs/\d+\.(blk|new)'
  - id: "7594"
    url: https://github.com/nats-io/nats-server/pull/7594
    promise: No replica drops messages during a pause
    bad: v2.12.1
    fixed: v2.12.3
    failure: '(?m)no replica lacks a message that another has, also with periodic syncs(, also with damage on a minority)?$'
    story:
      - '\A(?:[^!]|![ !.]*(?:[^ !.p]|pa))*\z'
      - 'pause of nats-\d.*, for ([3-9]\d(\.\d+)?s|\d{3}s|\dm\d)'
    missed: >-
      A pause of over 30 seconds must begin within the milliseconds for which a write is buffered. Few seeds last long enough for
      such a pause.
new: # the failure of each schedule found/new-NAME.json
  deleted-consumer: 'not true: a deleted consumer does not return'
  deleted-stream: 'not true: a deleted stream does not return'
  early-stop: 'panic: .*nil pointer dereference'
  empty-key: 'panic: .*(slice bounds out of range|boundsError)'
  endless-limit: 'client has not ended'
  expiry: 'not true: a stream never reuses a sequence number'
  interest: 'not true: (no replica lacks a message|an acknowledged message stays in its stream)'
  keyless-block: 'not true: a stream exists until it is deleted'
  lagging-limits: 'not true: all replicas remove the same messages when limits change'
  lifted-limit: 'not true: a consumer gets every message'
  meta-sum: 'not true: a stream exists until it is deleted'
  mirror: 'not true: all readers get the same message for a sequence number'
  mirror-gap: 'not true: a mirror gets every message of its stream'
  no-leader: 'not true: a stream accepts messages after the faults'
  purge: 'not true: a deleted or purged message does not return'
  purged-key: 'not true: a deleted or purged message does not return'
  removals: 'not true: all replicas remove the same messages'
  replayed-limits: 'not true: all replicas remove the same messages when limits change'
  scale-up: 'not true: a stream accepts messages after the faults'
