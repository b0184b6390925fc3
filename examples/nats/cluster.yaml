servers:
  nats:
    build: github.com/nats-io/nats-server/v2@v2.15.0
    count: 3
    args: --config /etc/nats.conf
    files:
      /etc/nats.conf: |
        server_name: ${name}
        jetstream { store_dir: /var/lib/nats, sync_interval: always }
        cluster { name: example, port: 6222, routes: [${each nats "nats://${name}:6222"}] }
clients:
  client:
    build: ./client
    args: ${each nats ${name}:4222}
warmup: 5s # by then, JetStream has usually elected a leader and created the stream
