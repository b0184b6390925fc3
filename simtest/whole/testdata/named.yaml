# This is forgets.yaml with a file of known failures beside it.
servers:
  counter:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: serve
clients:
  client:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: ask counter:80
faults: [crash]
duration: 2s
