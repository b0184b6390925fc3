# Two nodes of the newest release are upgraded, and may return to it. The third stays old. run.sh makes the files in out/_whole.
settings:
  duration: [3s, 3s, 3s, 5s, 12s]
  tick: [200ms, 200ms, 200ms, 200ms, 50ms]
  authentication: [none, none, required]
  tls: ["off", "off", require, accept]
  login-lifetime: [0, 0, 5s]
  checkpoint-bytes: [64MiB, 64KiB]
servers:
  node:
    count: 2
    versions:
      released: ../../out/_whole/released/commands/adapter
      today: ../../cmd/adapter
    args: &args serve --auto-format --config /etc/lockstep/node.yaml
    files: &files
      /etc/lockstep/node.yaml: {template: node.yaml}
      /etc/lockstep/admin.password: the first password
      /etc/lockstep/nodes.secret: the secret of the nodes
      /etc/tls: {copy: ../../out/_whole/tls}
  node-3:
    build: ../../out/_whole/released/commands/adapter
    args: *args
    files:
      <<: *files
      /etc/lockstep/node.yaml: {template: ../../out/_whole/node-3.yaml}
clients:
  client:
    build: ./client
    args: -duration ${duration} -authentication ${authentication} -tls ${tls} ${each node ${name}},node-3
    files:
      /etc/tls: {copy: ../../out/_whole/tls}
faults: [usual, full-disk, fail-sync]
warmup: 3s # the release does not survive all faults during the first start of a cluster
duration: ${duration}
settle: 5m
accept: [server-exits] # a node ends when it cannot go on, and relies on a restart
