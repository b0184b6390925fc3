# Redis behind an entry point like that of its official image, and a client that needs the image's musl. run.sh makes both.
servers:
  db:
    image: ../../out/images/root
    run: /entrypoint.sh redis-server /etc/redis/redis.conf --appendonly yes --appendfsync always
    ready: redis-cli ping
    mount: {/entrypoint.sh: ./entrypoint.sh}
clients:
  counter:
    image: ../../out/images/root
    run: /counter db 6379
    user: nobody
    mount: {/counter: ../../out/images/counter}
faults: [crash, power-loss, partition]
sectors: atomic
duration: 10s
