# Three nodes of Apache Kafka with their default timeouts. clients.yaml has the rest of the file.
servers:
  node:
    count: 3
    prepare: java @options kafka.tools.StorageTool format -c /etc/kafka.properties -t bG9ja3N0ZXAtZXhhbXBsZQ
    run: java @options kafka.Kafka /etc/kafka.properties
    mount: {/opt/kafka: ./kafka}
    workdir: /opt/kafka
    files:
      /etc/kafka.properties: |
        process.roles=broker,controller
        node.id=${index}
        controller.quorum.voters=${each node ${index}@${name}:9093}
        listeners=PLAINTEXT://${name}:9092,CONTROLLER://${name}:9093
        controller.listener.names=CONTROLLER
        log.dirs=/var/lib/kafka
        min.insync.replicas=2
        # By default, a node that returns would lead again only after up to 300 s.
        leader.imbalance.check.interval.seconds=5
        # Few partitions, small files and no JMX make a run cheaper.
        offsets.topic.num.partitions=3
        log.index.size.max.bytes=65536
        log.cleaner.dedupe.buffer.size=2097152
        metric.reporters=
        metrics.jmx.exclude=.*
