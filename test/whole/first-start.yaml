# Three nodes of today's adapter are interrupted while they format their directories and create the cluster. run.sh makes the files in out/_whole.
settings:
  tick: [50ms, 200ms]
  authentication: [none, required]
  tls: ["off"]
  login-lifetime: [0]
  checkpoint-bytes: [64MiB]
servers:
  node:
    count: 3
    build: ../../cmd/adapter
    args: serve --auto-format --config /etc/lockstep/node.yaml
    files:
      /etc/lockstep/node.yaml: {template: node.yaml}
      /etc/lockstep/admin.password: the first password
      /etc/lockstep/nodes.secret: the secret of the nodes
      /etc/tls: {copy: ../../out/_whole/tls}
clients:
  client:
    build: ./client
    args: -authentication ${authentication} ${each node ${name}}
faults: [crash, power-loss, stop, pause, partition, full-disk]
duration: 2s
settle: 5m
accept: [server-exits] # a node ends when it cannot go on, and relies on a restart
