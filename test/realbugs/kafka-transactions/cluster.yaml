# One broker of Apache Kafka that is its own controller. It never restarts, because a start costs as much as the rest of a run.
settings:
  transaction-version: [2, 1]
servers:
  broker:
    prepare: >
      java @options kafka.tools.StorageTool format -c /etc/kafka.properties -t bG9ja3N0ZXAtZXhhbXBsZQ
      --feature transaction.version=${transaction-version}
    run: java @options kafka.Kafka /etc/kafka.properties
    mount: {/opt/kafka: ./release}
    workdir: /opt/kafka
    files:
      /etc/kafka.properties: |
        process.roles=broker,controller
        node.id=1
        listeners=PLAINTEXT://${name}:9092,CONTROLLER://${name}:9093
        controller.quorum.voters=1@${name}:9093
        controller.listener.names=CONTROLLER
        log.dirs=/var/lib/kafka
        offsets.topic.replication.factor=1
        transaction.state.log.replication.factor=1
        transaction.state.log.min.isr=1
        transaction.state.log.num.partitions=1
        transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
        num.io.threads=2
        num.network.threads=2
        background.threads=2
        group.coordinator.threads=1
        log.index.size.max.bytes=65536
        log.cleaner.dedupe.buffer.size=2097152
        metric.reporters=
        metrics.jmx.exclude=.*
clients:
  check: {workload: kafka, servers: "broker:9092", promises: transactions, args: -workers 4}
faults: [pause, client-cut]
warmup: 2s
duration: 15s
settle: 30s
