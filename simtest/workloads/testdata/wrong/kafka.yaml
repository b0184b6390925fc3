# The adapter behind a proxy with a flaw. check.sh sets the flaw and the promise.
settings:
  flaw: [none]
  level: [durable]
servers:
  broker:
    build: ../../../../cmd/adapter
    args: serve --auto-format --config /etc/lockstep/node.yaml
    files:
      /etc/lockstep/node.yaml: |
        cluster: 1
        node: 1
        data: /var/lib/lockstep/node
        kafka: ${ip}:9092
        listen: ${ip}:9101
        nodes: [{id: 1, address: "broker:9101"}]
        firstNodes: [1]
        security: {authentication: none}
        tuning: {journalFileBytes: 2MiB}
  proxy:
    build: ../../kafka/testdata/proxy
    args: ${flaw}
clients:
  check: {workload: kafka, servers: "proxy:9092", promises: "${level}", args: -workers 1, count: 2}
faults: none
duration: 5s
settle: 20s
