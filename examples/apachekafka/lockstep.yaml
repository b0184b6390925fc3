# cluster.yaml with Lockstep's adapter in place of Apache Kafka. All else is the same.
settings:
  power: ["", "", power-loss] # in a third of the runs, because restarts are most of their cost
servers:
  broker:
    count: 3
    build: ../../cmd/adapter
    args: serve --auto-format --config /etc/lockstep/node.yaml
    files:
      /etc/lockstep/node.yaml: |
        cluster: 1
        node: ${index}
        data: /var/lib/lockstep/node
        kafka: ${ip}:9092
        listen: ${ip}:9101
        nodes:
          - {id: 1, address: "broker-1:9101"}
          - {id: 2, address: "broker-2:9101"}
          - {id: 3, address: "broker-3:9101"}
        firstNodes: [1, 2, 3]
        security: {authentication: none}
        tuning: {journalFileBytes: 2MiB} # the nodes fill these files with zeros, and large ones slow the runs down
clients:
  check: {workload: kafka, servers: "${each broker ${name}:9092}"}
faults: pause partition one-way client-cut reset clog ${power}
sectors: atomic
warmup: 5s
duration: 8s
settle: 30s
accept: [skipped-operations] # a broker may refuse some administrative requests
