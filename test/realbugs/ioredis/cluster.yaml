# A program with the default options of ioredis, and its Redis.
servers:
  redis:
    run: /opt/release/bin/redis-server --save "" --protected-mode no --hz 1
    mount: {/opt/release: ./release}
clients:
  app:
    run: node /app/visits.mjs
    mount: {/app/node_modules: ./release/node_modules, /app/visits.mjs: ./visits.mjs}
