install: patroni
bugs:
  - id: "2779"
    url: https://github.com/patroni/patroni/pull/2787
    promise: A replaced primary does not lead again and discard its successor's commits
    bad: 3.0.4
    fixed: 3.1.0
    note: Pausing whole machines is enough. The cluster is in synchronous mode.
    missed: >-
      A seed takes 15 seconds. Two long pauses must overlap in
      one order. [A schedule written by hand](patroni/by-hand.json) shows the bug in 3.0.4 and not in 3.1.0, but does not count.
