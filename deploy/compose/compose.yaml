# One node, for development. Kafka clients in other containers of this file connect to lockstep:9092, and those
# on the host to 127.0.0.1:9092. It needs Docker Compose 2.23.1 or later.
#
#   deploy/container/build.sh lockstep:latest
#   docker compose -f deploy/compose/compose.yaml up
services:
  lockstep:
    image: lockstep:latest
    ports:
      - "127.0.0.1:9092:9094" # the listener "host"; its advertised address must be the left side
      - "127.0.0.1:9201:9201" # the console
    configs:
      - source: node
        target: /etc/lockstep/node.yaml
    volumes:
      - data:/var/lib/lockstep
    healthcheck:
      test: [CMD, /usr/bin/adapter, status]
      interval: 2s
      retries: 30
    stop_grace_period: 35s

configs:
  node:
    content: |
      cluster: 1
      node: 1
      data: /var/lib/lockstep/node
      admin: ":9201"
      nodes:
        - {id: 1, address: "127.0.0.1:9101"}
      firstNodes: [1]
      autoCreateTopics: true
      kafkaListeners:
        - {name: containers, listen: ":9092", advertised: "lockstep:9092"}
        - {name: host, listen: ":9094", advertised: "127.0.0.1:9092"}
      security:
        authentication: none # everybody who reaches these ports may read and change everything

volumes:
  data:
