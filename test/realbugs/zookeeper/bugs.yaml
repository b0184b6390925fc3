install: zookeeper
bugs:
  - id: "4925"
    url: https://github.com/apache/zookeeper/pull/2254
    promise: Every server has every acknowledged node
    bad: 3.9.3
    fixed: 3.9.4
    note: >-
      The client asks for partitions of a changing minority, and these alone show the bug. No restart is needed. In the saved
      run, the new leader makes two followers truncate their logs to the beginning of its hole.
