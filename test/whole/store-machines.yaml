# The state and the HTTP handler of examples/store, with a machine for each node. Seeds upgrade some or all of them from the newest release.
# run.sh makes the files in out/_whole.
servers:
  store:
    count: 3
    versions:
      released: ../../out/_whole/released/commands/store
      today: ../../out/_whole/store
    args: ${index} ${each store ${name}:9101}
clients:
  client:
    build: ./store/client
    args: ${each store ${name}}
faults: [usual, full-disk]
warmup: 2500ms # the release does not survive all faults during the first start of a cluster
duration: 6s
settle: 5m
accept: [server-exits] # a node ends when it cannot go on, and relies on a restart
