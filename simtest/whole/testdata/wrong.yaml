servers:
  counter:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: serve
clients:
  client:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: ask counter
faults: none
duration: 1ms
