# Kafka's Java client and librdkafka share a consumer group on today's adapter, and copy a topic exactly once.
# other-clients.sh makes the files in out/_whole.
settings:
  duration: [8s, 8s, 16s]
  protocol: [classic, classic, consumer] # the clients poll much more with the new protocol
  checkpoint-bytes: [64MiB, 64KiB]
  tick: [200ms]
  authentication: [none]
  tls: ["off"]
  login-lifetime: [0]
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
  java:
    run: >
      java -Xmx128m -XX:TieredStopAtLevel=1 -XX:-UsePerfData -cp "/jars/*:/classes" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn
      Copier ${each node ${name}:9092} ${protocol} ${duration}
    mount: {/jars: ../../out/_whole/jars, /classes: ../../out/_whole/classes}
  librdkafka:
    run: python3 -u /copier.py ${each node ${name}:9092} ${protocol} ${duration}
    env: {PYTHONPATH: /packages}
    mount: {/copier.py: others/copier.py, /packages: ../../out/_whole/python}
faults: [usual, full-disk, fail-sync, wall-jump]
warmup: 3s
duration: ${duration}
settle: 90s
accept: [server-exits] # a node ends when it cannot go on, and relies on a restart
