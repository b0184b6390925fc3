# A service on Badger, with SyncWrites. go.mod names the release. The sizes are small, so that a short run has flushes,
# compactions and several value logs.
settings:
  memtable: [262144, 65536, 16384, 16384]
  value-threshold: [2000, 200, 32]
  value-log-entries: [1000000, 100, 10]
  table: [262144, 8192]
  level-zero-tables: [5, 2, 1]
  versions: [1, 3]
  compress: ["true", "false"]
  encrypt: ["false", "true"]
  compact-on-close: ["false", "true"]
  warmup: [0s, 0s, 0s, 2s] # with it, the store has files before the first fault
  filesystem: [journaling, journaling, journaling, posix]
servers:
  store:
    build: ./server
    args: >
      --listen :8080 --dir /var/lib/badger --memtable ${memtable} --table ${table} --level-zero-tables ${level-zero-tables}
      --value-threshold ${value-threshold} --value-log-entries ${value-log-entries} --versions ${versions}
      --compress=${compress} --encrypt=${encrypt} --compact-on-close=${compact-on-close}
clients:
  client:
    build: ./client
    args: store:8080
warmup: ${warmup}
filesystem: ${filesystem}
