# Three nodes of today's adapter. run.sh makes the files in out/_whole.
settings:
  duration: [3s, 3s, 3s, 5s, 12s]
  tick: [200ms, 200ms, 200ms, 200ms, 50ms]
  damage: [none, none, minority]
  authentication: [none, none, required]
  tls: ["off", "off", require, accept]
  login-lifetime: [0, 0, 5s]
  checkpoint-bytes: [64MiB, 64KiB]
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
    args: -duration ${duration} -authentication ${authentication} -tls ${tls} -damage ${damage} ${each node ${name}}
    files:
      /etc/tls: {copy: ../../out/_whole/tls}
faults: [usual, full-disk, fail-sync, shortage, wall-jump, rot, lost-disk]
damage: ${damage}
warmup: 3s # first-start.yaml has faults before that
duration: ${duration}
settle: 5m
accept: [server-exits] # a node ends when it cannot go on, and relies on a restart
