cluster: 1
node: ${index}
data: /var/lib/lockstep/node
kafka: ${ip}:9092
kafkaAdvertised: ${name}:9092
listen: ${ip}:9101
admin: ${ip}:9201
nodes:
  - {id: 1, address: "node-1:9101", rack: zone-1}
  - {id: 2, address: "node-2:9101", rack: zone-2}
  - {id: 3, address: "node-3:9101", rack: zone-3}
firstNodes: [1, 2, 3]
tls:
  certificate: /etc/tls/${name}.crt
  key: /etc/tls/${name}.key
  authority: /etc/tls/authority.crt
  clients: ${tls}
  peers: ${tls}
security:
  authentication: ${authentication}
  superUsers: [admin, CN=client]
  firstPassword: admin.password
  nodeSecret: nodes.secret
  sessionLifetime: ${login-lifetime}
tuning:
  tick: ${tick} # heartbeats are most of the cost of a run
  electionTicks: 4
  consumerSession: 6s
  maxBatchBytes: 256KiB
  journalFileBytes: 512KiB # runs with larger files take much longer
  checkpointBytes: ${checkpoint-bytes}
  journalRetainBytes: 512KiB
  retentionEvery: 2s
