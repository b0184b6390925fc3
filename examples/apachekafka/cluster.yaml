# Three brokers of Apache Kafka on the JVM. README.md says how to get the jars.
settings:
  power: ["", "", power-loss] # in a third of the runs, because restarts are most of their cost
servers:
  broker:
    count: 3
    prepare: java @options kafka.tools.StorageTool format -c /etc/kafka.properties -t bG9ja3N0ZXAtZXhhbXBsZQ
    run: java @options kafka.Kafka /etc/kafka.properties
    mount: {/opt/kafka: ./jars}
    workdir: /opt/kafka
    files:
      /etc/kafka.properties: |
        process.roles=broker,controller
        node.id=${index}
        controller.quorum.voters=${each broker ${index}@${name}:9093}
        listeners=PLAINTEXT://${name}:9092,CONTROLLER://${name}:9093
        controller.listener.names=CONTROLLER
        log.dirs=/var/lib/kafka
        min.insync.replicas=2
        # Short timeouts, so that the cluster reacts to faults of a few seconds.
        controller.quorum.election.timeout.ms=500
        controller.quorum.fetch.timeout.ms=1000
        broker.heartbeat.interval.ms=500
        broker.session.timeout.ms=3000
        replica.lag.time.max.ms=3000
        group.initial.rebalance.delay.ms=0
        transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
        # Few threads, small files and no JMX make a run cheaper.
        offsets.topic.num.partitions=1
        transaction.state.log.num.partitions=1
        num.io.threads=2
        num.network.threads=1
        background.threads=2
        group.coordinator.threads=1
        log.index.size.max.bytes=65536
        log.cleaner.dedupe.buffer.size=2097152
        metric.reporters=
        metrics.jmx.exclude=.*
clients:
  check: {workload: kafka, servers: "${each broker ${name}:9092}"}
faults: pause partition one-way client-cut reset clog ${power}
sectors: atomic
warmup: 5s
duration: 8s
settle: 30s
accept: [skipped-operations] # a broker may refuse some administrative requests
