# A fixed release is often a later one than the first with the fix, so that six builds are enough.
module: go.etcd.io/etcd/server/v3
bugs:
  - id: "14382"
    url: https://github.com/etcd-io/etcd/issues/14382
    promise: A killed member starts again
    bad: v3.5.4
    fixed: v3.5.5
  - id: "14370"
    url: https://github.com/etcd-io/etcd/issues/14370
    promise: Acknowledged puts survive
    bad: v3.5.4
    fixed: v3.5.5
  - id: "18810"
    url: https://github.com/etcd-io/etcd/issues/18810
    promise: A failed defragmentation does not end the server
    bad: v3.5.12
    fixed: v3.5.21 # first in v3.5.17
  - id: "14685"
    url: https://github.com/etcd-io/etcd/pull/14685
    promise: No write is applied twice, so revisions agree
    bad: v3.5.5
    fixed: v3.5.12 # first in v3.5.6
  - id: "14891"
    url: https://github.com/etcd-io/etcd/issues/14891
    promise: No member panics
    bad: v3.5.5
    fixed: v3.5.12 # first in v3.5.7
  - id: "15271"
    url: https://github.com/etcd-io/etcd/issues/15271
    promise: A watch never goes back in revisions
    bad: v3.5.5
    fixed: v3.5.12 # first in v3.5.8
  - id: "15247"
    url: https://github.com/etcd-io/etcd/issues/15247
    promise: A lease that is renewed in time stays
    bad: v3.5.12
    fixed: v3.5.21 # first in v3.5.13
  - id: "18089"
    url: https://github.com/etcd-io/etcd/issues/18089
    promise: A watch gets every event, or an error
    bad: v3.5.12
    fixed: v3.5.21 # first in v3.5.16
  - id: "20221"
    url: https://github.com/etcd-io/etcd/issues/20221
    promise: A watch gets nothing older than its start
    bad: v3.5.21
    fixed: v3.7.5 # first in v3.5.22
  - id: "13766"
    url: https://github.com/etcd-io/etcd/issues/13766
    promise: Members have equal data at equal revisions
    earlier: 3 servers; slow-places, pause, power-loss, crash, at `74781e88`
    bad: v3.5.2
    fixed: v3.5.4 # first in v3.5.3
  - id: "20418"
    url: https://github.com/etcd-io/etcd/issues/20418
    promise: Reads are linearizable
    bad: v3.5.21
    fixed: v3.7.5 # first in v3.5.28
    missed: >-
      A retried read and the delayed answers to its first attempt must reach a leader in one order just after
      it was deposed.
      One run had a stale read that matches the pattern, and v3.7.5 did not show it. It is not counted, because it ended with a power loss
      that undid the renaming of a snapshot, and so may be another bug.
