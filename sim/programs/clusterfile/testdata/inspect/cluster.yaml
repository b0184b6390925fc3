servers:
  server: {build: ., args: server}
clients:
  client: {build: ., args: client}
faults: none
duration: 5s
