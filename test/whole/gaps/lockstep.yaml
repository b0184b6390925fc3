# Three nodes of Lockstep with their default timeouts. gaps.sh fills in the checkout, and clients.yaml has the rest.
servers:
  node:
    count: 3
    build: SOURCE/cmd/adapter
    args: serve --auto-format --config /etc/lockstep/node.yaml
    files:
      /etc/lockstep/node.yaml: |
        cluster: 1
        node: ${index}
        data: /var/lib/lockstep/node
        kafka: ${ip}:9092
        kafkaAdvertised: ${name}:9092
        listen: ${ip}:9101
        nodes: [{id: 1, address: "node-1:9101"}, {id: 2, address: "node-2:9101"}, {id: 3, address: "node-3:9101"}]
        firstNodes: [1, 2, 3]
        security: {authentication: none}
        # With a small journal, a run is cheap, and a node that was absent needs snapshots.
        tuning: {journalFileBytes: 2MiB, journalRetainBytes: 2MiB}
