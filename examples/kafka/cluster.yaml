servers:
  node:
    build: ../../cmd/adapter
    count: 3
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
        tuning: {journalFileBytes: 2MiB} # the nodes fill these files with zeros, and large ones slow the runs down
clients:
  client:
    build: ./client
    args: ${each node ${name}:9092}
warmup: 5s # the nodes first format their directories and create the topic
