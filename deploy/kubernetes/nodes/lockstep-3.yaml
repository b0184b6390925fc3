# The configuration of pod lockstep-3. "adapter config --example" explains all keys.
cluster: 1
node: 3
data: /var/lib/lockstep/node
listen: ":9101"
admin: ":9201"
kafka: ":9092"
kafkaAdvertised: lockstep-3.nodes.lockstep.svc:9092
nodes:
  - {id: 1, address: "lockstep-1.nodes.lockstep.svc:9101"}
  - {id: 2, address: "lockstep-2.nodes.lockstep.svc:9101"}
  - {id: 3, address: "lockstep-3.nodes.lockstep.svc:9101"}
firstNodes: [1, 2, 3]
# Everybody who reaches the pods may read and change everything. docs/kafka/security.md says how to demand logins.
security:
  authentication: none
