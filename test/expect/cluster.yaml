# The tests put the name of a story in place of the last argument.
servers:
  server: {build: ./testdata/teller, args: server fine}
clients:
  client: {build: ./testdata/teller, args: client fine}
faults: none
duration: 2s
