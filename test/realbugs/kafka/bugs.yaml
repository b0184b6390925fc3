install: kafka
bugs:
  - id: KIP-966
    url: https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas
    promise: Records acknowledged with acks=all survive one power loss
    kind: setting
    bad: 4.3.2 eligible-leaders=0
    fixed: 4.3.2 eligible-leaders=1
    note: The setting is the feature `eligible.leader.replicas.version`, here of 4.3.2 in place of 4.1.2. The cluster has two replicas in place of three, with `min.insync.replicas=2`.
    missed: A seed takes over half a minute, most of it for the starts of JVMs. One broker must be out of sync when the other loses power, and no second power loss may follow.
