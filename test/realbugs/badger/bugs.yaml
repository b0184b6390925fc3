module: github.com/dgraph-io/badger/v4
bugs:
  - id: "2207"
    url: https://github.com/dgraph-io/badger/issues/2207
    promise: The store opens after a crash
    bad: v4.7.0
    failure: '(?s)not true: the store opens.*while opening memtables.*Create a new file'
    story: # the process has ended while the file of a memtable was empty
      - '(crash|power loss) of store'
new: # the failure of each schedule found/new-NAME.json
  deleted-key: 'linearizability: a key has a value that no order'
  drop-prefix: 'not true: the store answers reads'
  dropped-keys: 'linearizability: a key has a value that no order'
  torn-key: '(?s)the store opens.*checksum for data key'
  torn-manifest: '(?s)the store opens.*manifest has checksum mismatch'
  unsynced-manifest: '(?s)the store opens.*file does not exist for table'
