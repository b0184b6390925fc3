servers:
  counter:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: serve
clients:
  client:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: ask counter:80
faults: [client-cut, reset]
duration: 2s
