# Three nodes of the newest release are upgraded. run.sh makes the files in out/_whole.
settings:
  duration: [3s, 3s, 3s, 5s, 12s]
  tick: [200ms, 200ms, 200ms, 200ms, 50ms]
  authentication: [none, none, required]
  tls: ["off", "off", require, accept]
  login-lifetime: [0, 0, 5s]
  checkpoint-bytes: [64MiB, 64KiB]
servers:
  node:
    count: 3
    versions:
      released: ../../out/_whole/released/commands/adapter
      today: ../../cmd/adapter
    args: serve --auto-format --config /etc/lockstep/node.yaml
    files:
      /etc/lockstep/node.yaml: {template: node.yaml}
      /etc/lockstep/admin.password: the first password
      /etc/lockstep/nodes.secret: the secret of the nodes
      /etc/tls: {copy: ../../out/_whole/tls}
clients:
  client:
    build: ./client
    args: -duration ${duration} -authentication ${authentication} -tls ${tls} ${each node ${name}}
    files:
      /etc/tls: {copy: ../../out/_whole/tls}
faults: [usual, full-disk, fail-sync]
warmup: 3s # the release does not survive all faults during the first start of a cluster
duration: ${duration}
settle: 5m
rollback: false # no node can return once all are upgraded: see CHANGELOG.md
accept: [server-exits] # a node ends when it cannot go on, and relies on a restart
