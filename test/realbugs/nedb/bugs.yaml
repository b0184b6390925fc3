install: nedb
one-fault: true
bugs:
  - id: "235"
    url: https://github.com/louischatriot/nedb/issues/235
    promise: Old documents survive
    bad: 1.4.0
    fixed: 1.8.0
