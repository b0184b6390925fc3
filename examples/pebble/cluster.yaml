servers:
  store:
    build: ./server
    # With small memtables, a short run has flushes and compactions.
    args: --listen :8080 --dir /var/lib/store --memtable 65536
clients:
  client:
    build: ./client
    args: http://store:8080
