# An ensemble of ZooKeeper.
settings:
  members: [5, 5, 5, 3]
  snap-count: [100000, 100000, 100]
  outages: [false, true, true] # whether the client keeps a changing minority cut off, beside the faults of the seed
servers:
  zk:
    count: ${members}
    prepare: echo ${each zk server.${index}=${name}:2888:3888} | tr , '\n' >>/etc/zoo.cfg
    # These options make the start of a JVM cheap. With the negative factor, a leader sends no changes from its log on disk.
    # Otherwise 3.9.4 loses nodes, too.
    run: >
      java -Xmx128m -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote
      -cp "/opt/release/*" -Dzookeeper.jmx.log4j.disable=true -Dzookeeper.preAllocSize=64 -Dzookeeper.snapCount=${snap-count}
      -Dzookeeper.snapshotSizeFactor=-1 -Dorg.slf4j.simpleLogger.defaultLogLevel=error
      -Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.Learner=info
      -Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.quorum.Leader=info
      org.apache.zookeeper.server.quorum.QuorumPeerMain /etc/zoo.cfg
    mount: {/opt/release: ./release}
    files:
      /data/myid: ${index}
      /etc/zoo.cfg: |
        dataDir=/data
        clientPort=2181
        admin.enableServer=false
        tickTime=200
        initLimit=10
        syncLimit=3
        maxSessionTimeout=60000
        cnxTimeout=500
        fastleader.maxNotificationInterval=1000
clients:
  client:
    prepare: javac -J-XX:TieredStopAtLevel=1 -proc:none -cp "/opt/release/*" -d /classes /Nodes.java
    run: >
      java -Xmx128m -XX:TieredStopAtLevel=1 -XX:-UsePerfData -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote
      -cp "/opt/release/*:/classes" -Dorg.slf4j.simpleLogger.defaultLogLevel=off Nodes ${each zk ${name}} ${outages}
    mount: {/opt/release: ./release, /Nodes.java: ./Nodes.java}
# No fault restarts a server, because each start of a JVM takes seconds.
faults: [pause, partition, one-way, reset, stall-disk]
warmup: 2s
duration: 20s
settle: 1m
