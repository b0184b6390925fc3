# Two clusters of examples/store, which both have the id 1. A node of the second that starts again finds a node of the
# first at the address of its node 3, as when containers get each other's addresses. run.sh makes the files in out/_whole.
servers:
  store:
    count: 3
    build: ../../out/_whole/store
    args: ${index} ${each store ${name}:9101}
  other:
    count: 3
    build: ../../out/_whole/store
    args: ${index} ${each other ${name}:9101} other-1:9101,other-2:9101,store-3:9101
clients:
  client:
    build: ./store/client
    args: ${each store ${name}}
  other-client:
    build: ./store/client
    args: other-1,other-2
faults: [crash, stop]
warmup: 4s # a cluster has its token only after its first start
duration: 8s
settle: 5m
