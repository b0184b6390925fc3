# Written by sim init. Each run takes the value of ${env NAME} from the shell or from .env.
# Variables that are not set, and that a run may ask for: NO_SUCH_VARIABLE.
# Left out without --profile debug: adminer.
# 1cache.local, db, etcd1, etcd2: It gets only faults that databases and brokers survive as they are shipped. To widen them, add crash and power-loss to its faults, or write usual.
# Services without replicas are left out: idle.
servers:
  service-1cache-local:
    # No server waits for it, because the HEALTHCHECK of an image is not used. Write that command as ready.
    # Its group is called service-1cache-local, because its own name is not valid or is taken.
    image: redis
    aliases: [1cache.local]
    ports: auto
    restart: "no"
    faults: [stop, pause, partition, one-way, client-cut, reset, silence, clog, degrade]
  db:
    # Not carried over: cap_add.
    # Of networks, only aliases are carried over. All machines share one network, and sim chooses their addresses.
    image: "postgres:${env TAG}"
    aliases: [database, postgres, shop-db]
    files:
      /var/lib/postgresql/data/:
    ready: {run: [/bin/sh, -c, "pg_isready -U $POSTGRES_USER"], interval: 1s, timeout: 30s}
    ports: auto
    faults: [stop, pause, partition, one-way, client-cut, reset, silence, clog, degrade]
  etcd1:
    # ready is commented out, because the check may need a service that would only start after it.
    image: example.com/etcd:3
    # ready: {run: [etcdctl, endpoint, health], interval: 30s, timeout: 30s} # may need etcd2
    ports: auto
    restart: "no"
    faults: [stop, pause, partition, one-way, client-cut, reset, silence, clog, degrade]
  etcd2:
    image: example.com/etcd:3
    ready: {run: [etcdctl, endpoint, health], interval: 30s, timeout: 30s}
    ports: auto
    restart: "no"
    faults: [stop, pause, partition, one-way, client-cut, reset, silence, clog, degrade]
  web-1:
    # hostname is only an alias. The machine's own name is that of the group.
    # Not carried over: tmpfs.
    image: nginx
    aliases: [proxy]
    ports: auto
    restart: "no"
  migrate:
    image: example.com/migrate
    run: [sh, -c, "migrate up # all\necho done"]
    once: true
    restart: "no"
  web_2:
    # sim builds no images. Make this one beside the cluster file: docker compose build web && docker save -o ./web_2.tar shop-web
    # What a machine writes to ./app is not shared, because each has a disk of its own.
    # What a machine writes to ./logs is not shared, because each has a disk of its own.
    # The volume shared is not shared, because each machine has a disk of its own.
    # /var/run/docker.sock is left out, because a machine cannot reach the real system.
    # /run/secrets/vault is left out, because vault is external.
    # Its group is called web_2, because its own name is not valid or is taken.
    # The name of the service leads to the first replica. The replicas have the name of the group with -1, -2 and so on.
    # Variables that have no value here are left out: NOT_INHERITED.
    # /app/node_modules is inside a mount, so it has the files of that, and not those of the image.
    # /logs is an empty folder, because ./logs does not exist.
    # The owner and the mode of /etc/web.conf are not carried over. Set them with prepare if they matter.
    # Not carried over: deploy.resources.
    image: ./web_2.tar
    args: [gunicorn, --name, "my shop", shop:app]
    count: 2
    aliases: [web]
    user: 1000:1000
    workdir: /app
    env:
      MISSING: "${env NO_SUCH_VARIABLE}"
      MODE: test
      PROMPT: "$${user} costs $5"
    env_file: [./web.env]
    mount:
      /app: ./app
      /index: ./app/index.txt
    files:
      /app/node_modules/:
      /etc/web.conf: "port = 80\nname = $${name}\n"
      /logs/:
      /run/secrets/token: "${env TOKEN}"
      /shared/:
    ports: [8080]
    restart: "no"
clients:
  tests:
    image: example.com/tests
    run: [pytest, "", "null", "a, b"]
