# What probes, metrics and the status say while one disk hangs, and while all do. run.sh builds the adapter.
servers:
  n:
    count: 3
    run: /adapter serve --auto-format --config /node.yaml
    mount: {/adapter: ../../out/_whole/adapter}
    files:
      /node.yaml: |
        cluster: 1
        node: ${index}
        data: /var/lib/node
        listen: ${ip}:9101
        admin: ${ip}:9201
        nodes: [{id: 1, address: "n-1:9101"}, {id: 2, address: "n-2:9101"}, {id: 3, address: "n-3:9101"}]
        firstNodes: [1, 2, 3]
        security: {authentication: none}
        tuning: {journalFileBytes: 2MiB, tick: 200ms}
clients:
  operator:
    run: sh /hanging-disk.sh
    mount: {/adapter: ../../out/_whole/adapter, /hanging-disk.sh: ./hanging-disk.sh}
faults: none
duration: 100s
