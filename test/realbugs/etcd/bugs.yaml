# A fixed release is often a later one than the first with the fix, so that six builds are enough.
module: go.etcd.io/etcd/server/v3
bugs:
  - id: "14382"
    url: https://github.com/etcd-io/etcd/issues/14382
    promise: A killed member starts again
    bad: v3.5.4
    fixed: v3.5.5
    failure: 'crash: .*failed to recover v3 backend from snapshot'
    story: ['members=1,', 'list alarms: ', 'failed to find database snapshot file']
  - id: "14370"
    url: https://github.com/etcd-io/etcd/issues/14370
    promise: Acknowledged puts survive
    bad: v3.5.4
    fixed: v3.5.5
    failure: '(?s)sees every revision that was seen.* follows revision \d+ \(a put of'
    story: ['members=1,', '(crash|power loss) of etcd-1']
  - id: "18810"
    url: https://github.com/etcd-io/etcd/issues/18810
    promise: A failed defragmentation does not end the server
    bad: v3.5.12
    fixed: v3.5.21 # first in v3.5.17
    failure: 'crash: .*nil pointer dereference'
    story: ['failed to defragment.*no space left on device', 'bbolt\.\(\*Tx\)']
  - id: "14685"
    url: https://github.com/etcd-io/etcd/pull/14685
    promise: No write is applied twice, so revisions agree
    bad: v3.5.5
    fixed: v3.5.12 # first in v3.5.6
    failure: '(?s)a write has one revision.* had the lower|a revision has the same changes'
    story: ['info starting defragment(.*\n){1,40}.*((crash|power loss) of etcd|has crashed)']
  - id: "14891"
    url: https://github.com/etcd-io/etcd/issues/14891
    promise: No member panics
    bad: v3.5.5
    fixed: v3.5.12 # first in v3.5.7
    failure: 'crash: .*nil pointer dereference'
    story: [warnOfExpensiveReadOnlyTxnRequest]
  - id: "15271"
    url: https://github.com/etcd-io/etcd/issues/15271
    promise: A watch never goes back in revisions
    bad: v3.5.5
    fixed: v3.5.12 # first in v3.5.8
    failure: a watch never goes back in revisions
    story: [restored mvcc store]
  - id: "15247"
    url: https://github.com/etcd-io/etcd/issues/15247
    promise: A lease that is renewed in time stays
    bad: v3.5.12
    fixed: v3.5.21 # first in v3.5.13
    failure: a lease that is renewed in time stays
    story: ['slow fdatasync', 'became leader at term (?s:.*)became leader at term']
    missed: >-
      No lease was lost. The leader's disk must stall for longer than a lease lives while that lease is renewed through the others,
      and few seeds stall one member for so long without killing it. The client can notice a lost lease.
  - id: "18089"
    url: https://github.com/etcd-io/etcd/issues/18089
    promise: A watch gets every event, or an error
    bad: v3.5.12
    fixed: v3.5.21 # first in v3.5.16
    failure: '(?s)a watch gets every event, or an error.* without the deletion of .*which is the revision of a compaction'
  - id: "20221"
    url: https://github.com/etcd-io/etcd/issues/20221
    promise: A watch gets nothing older than its start
    bad: v3.5.21
    fixed: v3.7.5 # first in v3.5.22
    failure: a watch gets nothing older than its start
    story: [restored mvcc store]
  - id: "13766"
    url: https://github.com/etcd-io/etcd/issues/13766
    promise: Members have equal data at equal revisions
    bad: v3.5.2
    fixed: v3.5.4 # first in v3.5.3
    failure: 'sees every revision that was seen|a write has one revision|a revision has the same changes|members have equal hashes|a read shows each key|reported as corrupt'
    story: ['members=3,', 'left out: .*compact, defragment', '(crash|power loss) of etcd']
  - id: "20418"
    url: https://github.com/etcd-io/etcd/issues/20418
    promise: Reads are linearizable
    bad: v3.5.21
    fixed: v3.7.5 # first in v3.5.28
    failure: '(?s)sees every revision that was seen.*\(a (range|transaction) of [^)]*\) (follows|is refused)'
    story: [waiting for ReadIndex response took too long]
    missed: >-
      No read was stale. A retried read and the delayed answers to its first attempt must reach a leader in one order just after
      it was deposed. No schedule is known that does this.
new: # the failure of each schedule found/new-NAME.json
  canceled-watch: 'not true: an event has the previous value, unless that is compacted'
  false-alarm: 'not true: no member is reported as corrupt'
  first-start: 'not true: every member serves reads and writes when the faults are over'
  previous-value: 'not true: an event has the previous value, unless that is compacted'
  revoked-lease: 'not true: a revoked lease has no keys, and cannot be renewed'
  silent-snapshot: 'not true: every member serves reads and writes when the faults are over'
  time-to-live: 'not true: no member calls a lease expired while it is renewed in time and has its key'
