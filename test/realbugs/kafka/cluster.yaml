# Two brokers of Apache Kafka, both of which must have a record, and a controller that never fails. A third broker would
# make a run dearer.
settings:
  eligible-leaders: [1, 0]
servers:
  controller: &kafka
    prepare: >
      java @options kafka.tools.StorageTool format -c /etc/kafka.properties -t bG9ja3N0ZXAtZXhhbXBsZQ
      --feature eligible.leader.replicas.version=${eligible-leaders}
    run: java @options kafka.Kafka /etc/kafka.properties
    mount: {/opt/kafka: ./release}
    workdir: /opt/kafka
    faults: none
    files:
      /etc/kafka.properties: |
        process.roles=controller
        node.id=100
        listeners=CONTROLLER://${name}:9093
        controller.quorum.voters=100@controller:9093
        controller.listener.names=CONTROLLER
        log.dirs=/var/lib/kafka
        min.insync.replicas=2
        broker.heartbeat.interval.ms=300
        broker.session.timeout.ms=1500
        num.io.threads=2
        num.network.threads=1
        metric.reporters=
        metrics.jmx.exclude=.*
  broker:
    <<: *kafka
    count: 2
    faults: [power-loss, stop, pause, partition]
    files:
      /etc/kafka.properties: |
        process.roles=broker
        node.id=${index}
        listeners=PLAINTEXT://${name}:9092
        controller.quorum.voters=100@controller:9093
        controller.listener.names=CONTROLLER
        log.dirs=/var/lib/kafka
        min.insync.replicas=2
        broker.heartbeat.interval.ms=300
        broker.session.timeout.ms=1500
        replica.lag.time.max.ms=1500
        num.io.threads=2
        num.network.threads=1
        background.threads=2
        group.coordinator.threads=1
        log.index.size.max.bytes=65536
        log.cleaner.dedupe.buffer.size=2097152
        metric.reporters=
        metrics.jmx.exclude=.*
clients:
  check: {workload: kafka, servers: "${each broker ${name}:9092}", promises: durability, args: -workers 1}
faults: [power-loss, stop, pause, partition]
sectors: atomic
warmup: 3s
duration: 15s
settle: 30s
