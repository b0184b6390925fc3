# Three brokers of Apache Kafka on the JVM, and kcat. README.md says how to get the jars.
servers:
  kafka:
    count: 3
    # Each restart starts a JVM, so these options make that cheap.
    run: >
      exec java -Xmx512m -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote
      -cp "/opt/kafka/*" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn kafka.Kafka /etc/kafka.properties
    ready: kcat -b ${name} -L -m 1
    mount: {/opt/kafka: ./jars}
    files:
      /etc/kafka.properties: |
        process.roles=broker,controller
        node.id=${index}
        controller.quorum.voters=${each kafka ${index}@${name}:9093}
        listeners=PLAINTEXT://${name}:9092,CONTROLLER://${name}:9093
        controller.listener.names=CONTROLLER
        log.dirs=/var/lib/kafka
        default.replication.factor=3
        min.insync.replicas=2
        num.io.threads=2
        num.network.threads=1
        log.index.size.max.bytes=65536
        log.cleaner.enable=false
      /var/lib/kafka/meta.properties: |
        version=1
        node.id=${index}
        cluster.id=bG9ja3N0ZXAtZXhhbXBsZQ
        directory.id=ZGlyZWN0b3J5LW9mLW5${index}MQ
clients:
  client:
    run: sh /client.sh ${each kafka ${name}}
    mount: {/client.sh: ./client.sh}
faults: [crash, power-loss, partition]
duration: 4s
settle: 3m
