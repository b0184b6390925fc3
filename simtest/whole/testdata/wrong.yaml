servers:
  counter:
    build: ../../../internal/sim/clusterfile/testdata/counter
    args: serve
clients:
  client:
    build: ../../../internal/sim/clusterfile/testdata/counter
    args: ask counter
faults: none
duration: 1ms
