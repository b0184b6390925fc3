# The value of env lacks a space, which gives a warning.
servers:
  counter:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: serve
    env: {PORT:80}
clients:
  client:
    build: ../../../sim/programs/clusterfile/testdata/counter
    args: ask counter:80
duration: 2s
faults: none
