servers:
  counter:
    build: ../../../internal/sim/programs/clusterfile/testdata/counter
    args: serve
clients:
  client:
    build: ../../../internal/sim/programs/clusterfile/testdata/counter
    args: ask counter
faults: none
duration: 1ms
