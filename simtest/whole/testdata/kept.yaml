# Like forgets.yaml, but only the schedule in kept.failures has a fault.
servers:
  counter:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: serve
clients:
  client:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: ask counter:80
duration: 2s
faults: none
