# Alert rules for Prometheus. Name this file under rule_files in prometheus.yml. The rules expect that the
# job which scrapes the nodes is called lockstep. docs/kafka/monitoring.md says what to do after each alert.
groups:
  - name: lockstep
    rules:
      - alert: LockstepNodeDown
        expr: up{job="lockstep"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} does not answer"
          description: "The cluster works as long as a majority of the replicas of each partition is left."

      - alert: LockstepPartitionWithoutLeader
        expr: max by (job, topic, partition) (lockstep_partition_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.topic }}/{{ $labels.partition }} has no leader"
          description: "Clients can neither write nor read this partition."

      - alert: LockstepReplicasDiffer
        expr: max by (job, topic, partition) (lockstep_partition_replicas_differ) == 1
        labels: {severity: critical}
        annotations:
          summary: "The replicas of {{ $labels.topic }}/{{ $labels.partition }} have different content"
          description: "A log does not serve until you choose one of its replicas. adapter status says what to do."

      - alert: LockstepWritesRefused
        expr: (lockstep_partition_in_sync_replicas < lockstep_partition_min_in_sync_replicas) and lockstep_partition_leader == 1 unless lockstep_partition_replicas_differ == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.topic }}/{{ $labels.partition }} accepts no records"
          description: "{{ $value }} replicas are in sync, which is less than min.insync.replicas."

      - alert: LockstepReplicasOutOfSync
        expr: count by (job) ((lockstep_partition_in_sync_replicas < lockstep_partition_replicas) and lockstep_partition_leader == 1) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have fewer replicas in sync than they should"
          description: "Another lost node may make these partitions unavailable."

      - alert: LockstepReplicaFenced
        expr: lockstep_partition_replica_serves == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The replica of {{ $labels.topic }}/{{ $labels.partition }} on {{ $labels.instance }} does not serve"
          description: "adapter status shows the reason."

      - alert: LockstepDamagedFiles
        expr: lockstep_damaged_files > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} damaged files on {{ $labels.instance }} could not be repaired yet"
          description: "Another replica is needed for the repair. Damage that returns means that the disk is failing."

      - alert: LockstepDiskAlmostFull
        expr: lockstep_disk_free_bytes / lockstep_disk_size_bytes < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} is free"
          description: "A node with a full disk accepts no records."

      - alert: LockstepDiskFull
        expr: lockstep_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full"
          description: "The node accepts no records until there is room."

      - alert: LockstepDiskHangs
        expr: lockstep_disk_stalled_seconds >= 30
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has completed nothing for {{ $value | humanizeDuration }}"
          description: "Its replicas do not advance. Check the disk, and stop no other node."

      - alert: LockstepDamagedFrames
        expr: increase(lockstep_network_dropped_frames_total{reason=~"damaged|malformed|foreign"}[15m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops {{ $labels.reason }} frames of other nodes"
          description: "They are not stored. The node's log says what to check."

      - alert: LockstepSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(lockstep_disk_sync_seconds_bucket{directory="journal"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of the disk of {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: "Each record waits for such a sync before it is acknowledged."

      - alert: LockstepSlowProduce
        expr: histogram_quantile(0.99, sum by (job, le) (rate(lockstep_kafka_request_seconds_bucket{request="Produce"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Producers wait {{ $value | humanizeDuration }} for their acknowledgements"
          description: "This is the 99th percentile over all nodes."

      - alert: LockstepConsumerStuck
        expr: |
          sum by (job, group, topic) (
            max by (job, topic, partition) (lockstep_partition_high_watermark)
            - on (job, topic, partition) group_right ()
            max by (job, group, topic, partition) (lockstep_group_committed_offset)
            - clamp_min( # records that were deleted do not wait
              max by (job, topic, partition) (lockstep_partition_log_start_offset)
              - on (job, topic, partition) group_right ()
              max by (job, group, topic, partition) (lockstep_group_committed_offset), 0)
          ) > 0
          unless
          sum by (job, group, topic) (changes(lockstep_group_committed_offset[15m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} does not consume {{ $labels.topic }}"
          description: "{{ $value }} records wait, and the group has committed nothing for half an hour."

      - alert: LockstepTransactionHangs
        expr: |
          (lockstep_partition_oldest_transaction_seconds and lockstep_partition_leader == 1)
          > on (job, instance) group_left () lockstep_transaction_max_timeout_seconds
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A transaction in {{ $labels.topic }}/{{ $labels.partition }} has been open for {{ $value | humanizeDuration }}"
          description: "That is longer than any timeout allows. Consumers with read_committed wait for it."

      - alert: LockstepTransactionalIdsAlmostUsedUp
        expr: lockstep_transactional_ids_needed / lockstep_transactional_ids_limit > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A coordinator on {{ $labels.instance }} needs {{ $value | humanizePercentage }} of its transactional ids"
          description: "When it needs all of them, producers with a new transactional id are refused."

      - alert: LockstepTooManyProducers
        expr: max by (job, topic, partition) (lockstep_partition_producers / lockstep_partition_producers_limit) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.topic }}/{{ $labels.partition }} remembers {{ $value | humanizePercentage }} of the producers that it can"
          description: "Beyond that it forgets producers early, and a late retry of theirs may be stored twice."

      - alert: LockstepWrongClock
        expr: abs(lockstep_clock_ahead_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from those of the other nodes by {{ $value | humanizeDuration }}"
          description: "Correct the time of that machine, for example with NTP."

      - alert: LockstepConnectionsAlmostUsedUp
        expr: lockstep_bound_used_connections / lockstep_bound_limit_connections > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its {{ $labels.bound }}"
          description: "Further clients will be refused. Raise the limit of open files of the process, or find clients that do not close their connections."

      - alert: LockstepLimitAlmostReached
        expr: |
          lockstep_bound_used_bytes{bound=~"Journal.MaxBytes|Journal.PendingBytes|BacklogBytes|RequestBytes|IncomingBytes|AnswerBytes|GroupBytes"} / lockstep_bound_limit_bytes > 0.8
          or lockstep_bound_used_items{bound=~"Partitions|Users|AccessRules|Quotas"} / lockstep_bound_limit_items > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit {{ $labels.bound }}"
          description: "At the limit, clients are refused or wait. The log of the node says what to do."
