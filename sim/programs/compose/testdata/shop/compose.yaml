version: "3.8"
x-member: &member
  image: example.com/etcd:3
  healthcheck: {test: [CMD, etcdctl, endpoint, health]}
services:
  web:
    build: .
    command: gunicorn --name "my shop" 'shop:app'
    working_dir: /app
    user: "1000:1000"
    env_file: web.env
    environment:
      MODE: test
      PROMPT: $${user} costs $$5
      MISSING: ${NO_SUCH_VARIABLE}
      NOT_INHERITED:
    deploy: {replicas: 2, resources: {limits: {memory: 1g}}}
    ports: ["8080"]
    volumes: [./app:/app, /app/node_modules, ./logs:/logs, "shared:/shared", /var/run/docker.sock:/var/run/docker.sock]
    configs: [{source: inline, target: /etc/web.conf, mode: 0440}, index]
    secrets: [token, vault]
    depends_on:
      migrate: {condition: service_completed_successfully}
      etcd1: {condition: service_healthy}
      1cache.local: {condition: service_healthy}
  migrate:
    image: example.com/migrate
    entrypoint: [sh, -c]
    command: ["migrate up # all\necho done"]
    links: ["db:database"]
    depends_on: {db: {condition: service_healthy}}
  db:
    image: postgres:${TAG}
    container_name: shop-db
    cap_add: [SYS_NICE]
    restart: always
    healthcheck: {test: pg_isready -U $$POSTGRES_USER, interval: 1s}
    volumes: ["data:/var/lib/postgresql/data"]
    networks: {default: {aliases: [postgres]}}
  etcd1: *member
  etcd2: *member
  1cache.local: {image: redis}
  web-1: {image: nginx, hostname: proxy, tmpfs: /tmp}
  idle: {image: redis, scale: 0}
  adminer: {image: adminer, profiles: [debug]}
  tests:
    image: example.com/tests
    entrypoint: []
    command: [pytest, "", "null", "a, b"]
    profiles: [test]
    depends_on: [web]
volumes: {data: , shared: }
configs:
  inline: {content: "port = 80\nname = $${name}\n"}
  index: {file: app/index.txt}
secrets:
  token: {environment: TOKEN}
  vault: {external: true}
