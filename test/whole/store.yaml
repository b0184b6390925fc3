# examples/store as it is: one process with three nodes. Seeds upgrade it from the newest release. run.sh makes the files in out/_whole.
servers:
  store:
    versions:
      released: ../../out/_whole/released/commands/store
      today: ../../out/_whole/store
clients:
  client:
    build: ./store/client
    args: store
warmup: 3s # the nodes first fill their journals with zeros
duration: 6s
settle: 5m
rollback: false
