module: github.com/dgraph-io/badger/v4
bugs:
  - id: "2207"
    url: https://github.com/dgraph-io/badger/issues/2207
    promise: The store opens after a crash
    bad: v4.7.0
