module: github.com/tidwall/buntdb
one-fault: true
bugs:
  - id: "71"
    url: https://github.com/tidwall/buntdb/commit/d7ed6a7
    promise: The store opens after a crash
    bad: v1.1.2
    fixed: v1.2.9
    note: Only half a command counts. After some power losses, both releases refuse the file as an "invalid database".
