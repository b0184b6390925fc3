# The tests put the name of a story in place of the last argument.
servers:
  server: {build: ./teller, args: server fine}
clients:
  client: {build: ./teller, args: client fine}
faults: none
duration: 2s
