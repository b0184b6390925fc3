servers:
  counter:
    build: ./counter
    args: serve
clients:
  client: {build: ./counter, args: "ask counter:80"}
faults: [crash]
duration: 2s
