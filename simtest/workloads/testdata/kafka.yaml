# Lockstep's adapter keeps all promises of the workload kafka. Several machines share its topics and its group.
settings:
  promises: ["idempotence,groups,transactions", "idempotence,groups,transactions", groups]
  protocol: [classic, consumer]
servers:
  node:
    count: 3
    build: ../../../cmd/adapter
    args: serve --auto-format --config /etc/lockstep/node.yaml
    files:
      /etc/lockstep/node.yaml: |
        cluster: 1
        node: ${index}
        data: /var/lib/lockstep/node
        kafka: ${ip}:9092
        listen: ${ip}:9101
        nodes:
          - {id: 1, address: "node-1:9101"}
          - {id: 2, address: "node-2:9101"}
          - {id: 3, address: "node-3:9101"}
        firstNodes: [1, 2, 3]
        security: {authentication: none}
        tuning: {journalFileBytes: 2MiB, consumerSession: 6s}
clients:
  check:
    workload: kafka
    servers: ${each node ${name}:9092}
    promises: ${promises}
    args: -workers 1 -group-protocol ${protocol}
    count: 2
warmup: 2s
duration: 10s
settle: 1m
accept: [skipped-operations] # a broker may refuse some administrative requests
