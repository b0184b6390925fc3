servers:
  store:
    build: ./server
    args: --listen :8080 --db /keys.db
clients:
  client:
    build: ./client
    args: http://store:8080
