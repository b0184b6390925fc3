# The configuration of a node, with all settings. It makes a cluster of one node:
#
#   adapter config --example > node-1.yaml
#   adapter format --config node-1.yaml
#   adapter serve --config node-1.yaml
#
# Lines such as "#log: info" show settings that are not set, with their defaults. To set one, remove
# the "#". If the default is not a plain value, the line shows an example instead.

# The id of the cluster, any number except 0. It prevents clusters from being mixed up: a node
# refuses data directories and peers of another cluster.
cluster: 1

# The id of this node. The list nodes must contain it.
node: 1

# The data directory. A relative path starts at the directory of the configuration file.
data: node-1

# The address (host:port) at which the node accepts connections from peers and clients.
# Default: the address that the list nodes has for this node.
#listen: 127.0.0.1:9101

# The address (host:port) at which the node serves /healthz, /readyz, /metrics, /status and a page
# with the cluster's state over HTTP. For the last two, other machines need openConsole.
# Default: none, they are not served.
#admin: 127.0.0.1:9201

# Shows the console and /status to everybody who reaches the address in admin. They have no login,
# and show topics, users and hosts. A node that lets everybody in (see security.authentication)
# always shows them.
# Default: false, they answer only at a loopback address.
#openConsole: false

# Further host names under which browsers may open the console and /status, such as that of a proxy.
# Other names are refused if admin is a loopback address, or if this list is not empty. IP addresses
# and the node's own names always work.
# Default: none.
#adminNames: [localhost]

# The address (host:port) at which the node serves Kafka clients.
# Default: none, so the node does not serve Kafka clients.
#kafka: 127.0.0.1:9092

# The address (host:port) that Kafka clients get for this node. They must be able to reach it.
# Default: the address in kafka.
#kafkaAdvertised: 127.0.0.1:9092

# Lets a Kafka client create a topic by using it, if the client allows that and has the right to
# create the topic. It needs a managed cluster, and should be the same on all nodes.
# Default: false, the node only logs the name that was asked for.
#autoCreateTopics: false

# Further ports for Kafka clients, each with its own advertised address, tls and logins. Every node
# needs listeners with the same names. They also work without kafka.
# Default: none.
kafkaListeners:
  #-
    # Connects the listeners of different nodes: a client gets the addresses of those with the same
    # name. It has up to 64 letters, digits, underscores and hyphens, and the letter case does not
    # matter. The listener in the key kafka has the name "default".
    #name: host

    # The address (host:port) at which the listener accepts connections.
    #listen: 127.0.0.1:29092

    # The address (host:port) that clients of this listener get for this node. They must be able to
    # reach it.
    # Default: the address in listen.
    #advertised: localhost:29092

    # "required" or "none". With "none" on a node that otherwise requires logins, clients of this
    # listener need none. They are then the user ANONYMOUS, to whom the access rules apply.
    # Default: the value of security.authentication.
    #authentication: none

    # Limits the open connections of this listener, so that its clients cannot use up those of the
    # others.
    # Default: 0, only the limit for all listeners together applies.
    #maxConnections: 0

    # Has what differs from the node's section tls.
    #tls:
      # The file with the certificate that this listener shows, followed by those of intermediate
      # authorities. It must be valid for the advertised host.
      # Default: that of the node.
      #certificate: node-1.crt

      # The file with the private key of the listener's certificate.
      # Default: that of the node.
      #key: node-1.key

      # The file with the certificates of the authorities that sign the certificates of this
      # listener's clients. Such a certificate replaces a login, under whatever name it has.
      # Default: that of the node.
      #authority: ca.crt

      # Says whether clients of this listener use TLS: off, accept or require.
      # Default: require, if the listener has a certificate of its own; otherwise the value of the
      # node.
      #clients: require

      # Requires each client that uses TLS to show a certificate.
      # Default: the value of the node.
      #clientCertAuth: false

# Secures the connections of clients and other nodes.
# Default: connections are not encrypted.
tls:
  # The file with the certificate of this node, followed by those of intermediate authorities. It
  # must be valid for the hosts at which clients and other nodes reach this node. If the certificate
  # has extended key usages, it needs serverAuth and clientAuth.
  # Default: none, the node does not use TLS.
  #certificate: node-1.crt

  # The file with the private key of the certificate. It must not be encrypted.
  # Default: none.
  #key: node-1.key

  # The file with the certificates of the authorities that sign the certificates of nodes and
  # clients. Without logins, anyone with a certificate from such an authority may do everything.
  # With logins, only a server certificate for the host of a node may.
  # Default: none.
  #authority: ca.crt

  # Says whether clients, including Kafka clients, use TLS: off, accept (each client chooses) or
  # require (clients without TLS are refused).
  # Default: require, if there is a certificate.
  #clients: require

  # Says whether nodes use TLS among themselves: off, accept (TLS is used if the other node supports
  # it) or require. Each node checks the certificate of the other.
  # Default: require, if there is a certificate.
  #peers: require

  # Requires each client that uses TLS to show a certificate signed by an authority in the file
  # authority. Without the key security.authentication, a port that other machines can reach always
  # requires that.
  # Default: false, a client may show one.
  #clientCertAuth: false

# The lowest severity that is logged: debug, info, warn or error.
# Default: info.
#log: info

# Lists the nodes of the cluster. A static cluster needs all of them. In a managed cluster this node
# and a few others are enough: the node requests the full list from them.
nodes:
  -
    # Any number except 0. In a managed cluster, and in any cluster that serves Kafka clients, the
    # maximum is 2147483647. A new node must never get the id of an earlier one. Only a replacement
    # for a lost disk or machine keeps the id (see "adapter format --replace").
    id: 1

    # The address (host:port) at which peers and clients reach the node.
    address: 127.0.0.1:9101

    # Names the failure domain of the node, such as a rack or an availability zone. A managed
    # cluster spreads the replicas of a partition over racks.
    # Default: none. All nodes without this setting count as one rack.
    #rack: a

# The ids of the nodes that a managed cluster started with. The list must be the same on all nodes,
# including those that joined later, and must never change. In a managed cluster, the commands
# "adapter topic", "adapter node" and "adapter partition" change topics, nodes and placement at run
# time. A cluster without firstNodes is static.
firstNodes: [1]

# Lists all topics of a static cluster. Their partitions are placed on the nodes round-robin, in the
# order of this list. The placement is fixed when the nodes are formatted.
topics:
  #-
    # Consists of 1 to 249 letters, digits, dots, underscores and hyphens.
    #name: demo

    # The number of partitions.
    # Default: 1.
    #partitions: 1

    # The number of replicas of each partition, each on a different node.
    # Default: 3, or the number of nodes if there are fewer.
    #replicas: 1

    # The minimum number of in-sync replicas on which a record must be durable before it is
    # acknowledged.
    # Default: a majority of the replicas.
    #minISR: 1

    # Gives each partition a single copy without a raft group, so a lost disk means lost records. It
    # requires replicas to be 1, which is then the default. It is fixed when the node is formatted.
    #unreplicated: false

    # The size above which the oldest records of a partition may be deleted. It can be raised or
    # removed later, but a value below the one with which the node was formatted has no effect.
    # Default: 0, no limit by size.
    #retentionBytes: 0

    # The age above which records may be deleted, measured by their timestamps. It can be raised or
    # removed later, but a value below the one with which the node was formatted has no effect.
    # Default: 0, no limit by age.
    #retention: 0

# Says who may use the node.
security:
  # "required" or "none". If it is required, clients must log in, and the access rules decide what
  # each of them may do. With "none", everybody who reaches the ports of the node may read and
  # change everything, unless tls.clientCertAuth is set. If this key is missing, clients need no
  # login either, but each port that other machines can reach must use TLS, and demands client
  # certificates.
  # Default: no login.
  #authentication: none

  # The users that may do everything. They need no access rules. The list should be the same on all
  # nodes.
  # Default: none.
  #superUsers: [admin]

  # A file with the password of the first of the superUsers. The node creates this user if the
  # cluster has no users yet. Later changes of the file have no effect.
  # Default: none.
  #firstPassword: admin.password

  # A file with a secret text of at least 16 characters, the same on all nodes. Nodes recognize each
  # other by this secret. A node that demands logins refuses other nodes that have neither the
  # secret nor a certificate (see tls). The file may have several secrets, one on each line. A node
  # sends the first one and accepts all, so that the secret can be changed while the cluster runs.
  # Default: none.
  #nodeSecret: nodes.secret

  # How long the login of a Kafka client is valid. After this time, most clients log in again by
  # themselves, and the node disconnects the others.
  # Default: 0, which means that a login is valid until its connection ends, or its user is removed
  # or gets another password.
  #sessionLifetime: 0

# Changes limits and timeouts. Most clusters do not need it.
tuning:
  # Raft's unit of time. It should be the same on all nodes: if the tick of a leader is many times
  # as long as that of its followers, they consider the leader dead.
  # Default: 50ms.
  #tick: 50ms

  # The minimum number of ticks that a replica waits for a message from a leader before it starts an
  # election. It waits less if the connection to the leader's node closes.
  # Default: 10.
  #electionTicks: 10

  # How long a follower may lag behind before it is removed from the in-sync replicas. In a managed
  # cluster, it becomes the replica.lag.time.max.ms of new topics, and existing topics keep theirs.
  # Default: 10s.
  #isrLag: 10s

  # Lets leaders answer linearizable reads on their own, which saves a round trip to the other
  # nodes. Enable it only on machines that are never paused. While a cloud or a hypervisor pauses,
  # migrates or snapshots a virtual machine, its clock stands still, and a leader that has been
  # replaced in the meantime may return outdated data. No data is lost, and writes are not affected.
  # Default: false, a majority of the replicas confirms each read.
  #leases: false

  # Limits how long a produce request waits for its acknowledgement if the client sets no timeout.
  # Default: 30s.
  #produceTimeout: 30s

  # The session timeout of consumer groups whose partitions the cluster assigns
  # (group.protocol=consumer). A consumer that sends no heartbeat for this time is removed from its
  # group. The value should be the same on all nodes, and must be at least 1s. The interval between
  # heartbeats is 5s, or a third of consumerSession if that is shorter.
  # Default: 45s.
  #consumerSession: 45s

  # The longest transaction.timeout.ms that a producer may have. An abandoned transaction holds up
  # readers of committed records for its timeout. The value should be the same on all nodes.
  # Default: 15m.
  #maxTransactionTimeout: 15m

  # How long a transactional id is remembered after its last transaction. The value should be the
  # same on all nodes.
  # Default: 168h.
  #transactionalIdExpiry: 168h

  # The size of the largest record batch. It should be the same on all nodes. While the values
  # differ, the smallest value among the nodes of a partition applies to that partition. In a
  # managed cluster, a value above the default becomes the max.message.bytes of new topics, and
  # existing topics keep theirs.
  # Default: 1 MiB.
  #maxBatchBytes: 1MiB

  # The size of the largest response to a fetch. A single batch that is larger is still returned.
  # Default: 4 MiB.
  #maxFetchBytes: 4MiB

  # The number of requests that may wait in each partition, for example for new records.
  # Default: 10000.
  #maxWaiters: 10000

  # How much a replica applies between two checkpoints.
  # Default: 64 MiB.
  #checkpointBytes: 64MiB

  # How many journal files a single partition may keep in use before it has to write a checkpoint.
  # The journal also keeps up to this many released files for reuse, unless the disk is full.
  # Default: 4.
  #checkpointFiles: 4

  # The size of a log's segment files in a static cluster. It is fixed when a node is formatted, and
  # formatting fails unless it is the same on all nodes. In a managed cluster each topic has the
  # setting segment.bytes instead.
  # Default: 64 MiB.
  #segmentBytes: 64MiB

  # The size of a journal file.
  # Default: 64 MiB.
  #journalFileBytes: 64MiB

  # How much of the end of each log is cached in memory for consumers.
  # Default: 4 MiB.
  #logTailBytes: 4MiB

  # Limits the memory that the caches of all logs use together. Beyond it, the log whose cache was
  # least recently used drops its cache.
  # Default: 256 MiB.
  #logTailsBytes: 256MiB

  # Limits the requests that are in progress, over all clients: the batches of clients of this
  # package until they are acknowledged, and each request of a Kafka client as its bytes arrive.
  # Beyond it, requests wait until there is room, except for small ones of Kafka clients. Those that
  # cannot wait are refused with THROTTLING_QUOTA_EXCEEDED. Kafka requests with many fields need
  # additional memory, which has a limit of its own with the same size (KafkaFieldBytes). So have
  # gRPC messages while they arrive (IncomingBytes, at least 16 MiB).
  # Default: 256 MiB.
  #requestBytes: 256MiB

  # Limits the fetched records that clients have not received yet, over all clients. Near it, Kafka
  # clients get smaller answers. Beyond it, fetch requests are throttled.
  # Default: 256 MiB.
  #answerBytes: 256MiB

  # How many zeros are written after the data of an unreplicated partition. Later records overwrite
  # the zeros, so a sync does not have to update the file's length. Zeros are never written beyond
  # the maximum size of a segment. -1 means no zeros.
  # Default: 4 MiB.
  #zeroBytes: 4MiB

  # How much of the journal is kept for followers that lag behind. A follower that needs older
  # entries receives a snapshot.
  # Default: 512 MiB, or half of journalMaxBytes if that is less.
  #journalRetainBytes: 512MiB

  # The size to which the journal may grow, not counting two spare files. If checkpoints do not free
  # enough space in it, produce requests are refused. The journal can exceed this size in four
  # cases, one of them without a bound: see docs/reference/bounds.md#the-size-of-the-journal. In the
  # worst case, a starting node reads the whole journal.
  # Default: 1 GiB.
  #journalMaxBytes: 1GiB

  # Limits the record batches that the node's leaders replicate at the same time. Each batch counts
  # for 4 KiB more than its size, and each of their partitions for 16 KiB. Beyond it, batches wait,
  # and their topics take turns. Raise it if round trips between nodes are long.
  # Default: 4 MiB.
  #produceWindowBytes: 4MiB

  # Limits how many bytes may be applied but not yet written to the disk. Beyond it, produce
  # requests are refused.
  # Default: 256 MiB.
  #backlogBytes: 256MiB

  # Limits the total number of bytes that fetch requests read from the disk at the same time. Beyond
  # it, reads wait for their turn. Fetches that wait for more records may keep as many bytes again;
  # further ones are answered early.
  # Default: 64 MiB.
  #fetchBytes: 64MiB

  # Limits the size of all messages to one peer in one turn of the event loop. Beyond it, the node
  # drops messages that can be sent again later.
  # Default: 64 MiB.
  #outboxBytes: 64MiB

  # The number of log files that may be open at once. Beyond it, the least recently used one is
  # closed. It is never more than about half of the open files that the operating system allows the
  # process.
  # Default: 32768.
  #maxOpenFiles: 32768

  # How long an unused log file stays open.
  # Default: 10s.
  #idleClose: 10s

  # The maximum speed, in bytes per second, at which the node sends files to other nodes for
  # snapshots and repairs. It is lifted for a snapshot that commits wait for.
  # Default: 64 MiB.
  #shipSendBytes: 64MiB

  # The maximum speed, in bytes per second, at which the node receives files from other nodes for
  # snapshots and repairs. It is lifted for a snapshot that commits wait for.
  # Default: 64 MiB.
  #shipReceiveBytes: 64MiB

  # The size of the largest snapshot that the node accepts.
  # Default: 0, no limit.
  #stageBytes: 0

  # How many bytes per second are read to verify the files on the disk. -1 disables it.
  # Default: 8 MiB.
  #scrubBytes: 8MiB

  # The minimum time from the start of one verification of all files to the start of the next.
  # Default: 1h.
  #scrubEvery: 1h

  # How often leaders check for records that may be deleted.
  # Default: 30s.
  #retentionEvery: 30s

  # Limits the size of each queue of messages for another node. There are three queues for each
  # node: for urgent messages, log entries and snapshots.
  # Default: 16 MiB.
  #sendQueueBytes: 16MiB
