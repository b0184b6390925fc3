# Written by sim init. Variables and env_file were replaced by their values, so look for secrets before you commit it.
# The service idle is left out, because it has no replicas.
# The service adminer is left out; --profile debug adds it.
# The "NO_SUCH_VARIABLE" variable is not set. Defaulting to a blank string.
servers:
  service-1cache-local:
    # Its group is called service-1cache-local, because its own name is not valid or is taken.
    # Nobody waits for it, because the HEALTHCHECK of an image is not used. Write that command as ready.
    image: redis
    aliases: [1cache.local]
  db:
    # Of networks, only aliases are carried over. All machines share one network, and sim chooses their addresses.
    # Not carried over: cap_add.
    # Not needed in the simulator: restart.
    image: postgres:16
    aliases: [database, postgres, shop-db]
    files:
      /var/lib/postgresql/data/:
    ready: [/bin/sh, -c, "pg_isready -U $POSTGRES_USER"]
  etcd1:
    # ready is commented out, because the check may need etcd2, which would only start after it.
    image: example.com/etcd:3
    # ready: [etcdctl, endpoint, health]
  etcd2:
    image: example.com/etcd:3
    ready: [etcdctl, endpoint, health]
  web-1:
    # hostname is only an alias. The machine's own name is that of the group.
    # Not carried over: tmpfs.
    image: nginx
    aliases: [proxy]
  migrate:
    image: example.com/migrate
    run: [sh, -c, "migrate up # all\necho done"]
    once: true
  web_2:
    # Its group is called web_2, because its own name is not valid or is taken.
    # sim builds no images. Make this one beside the cluster file: docker compose build web && docker save -o ./web_2.tar shop-web
    # The name web leads to the first replica. The replicas are called web_2-1 and so on.
    # The variable NOT_INHERITED is left out, because it has no value here.
    # /app/node_modules is inside a mount, so it has the files of that, and not those of the image.
    # /logs is an empty folder, because ./logs does not exist.
    # The volume shared is not shared, because each machine has a disk of its own.
    # /var/run/docker.sock is left out, because a machine cannot reach the real system.
    # The owner and the mode of /etc/web.conf are not carried over. Set them with prepare if they matter.
    # The value of TOKEN is written into the cluster file, as the text of /run/secrets/token.
    # /run/secrets/vault is left out, because vault is external.
    # Not carried over: deploy.resources.
    # Not needed in the simulator: ports.
    image: ./web_2.tar
    args: [gunicorn, --name, "my shop", shop:app]
    count: 2
    aliases: [web]
    user: 1000:1000
    workdir: /app
    env:
      LEVEL: info
      MISSING: ""
      MODE: test
      PROMPT: "$${user} costs $5"
    mount:
      /app: ./app
      /index: ./app/index.txt
    files:
      /app/node_modules/:
      /etc/web.conf: "port = 80\nname = $${name}\n"
      /logs/:
      /run/secrets/token: "a\"b"
      /shared/:
clients:
  tests:
    image: example.com/tests
    run: [pytest, "", "null", "a, b"]
