settings:
  cache: ["off", "on"]
  batch: ["off", "off", "on"]
  length: [LENGTHS] # the test writes 199 short ones and a long one
servers:
  db: {build: ./server, args: "cache=${cache} batch=${batch}"}
clients:
  client: {build: ./client, args: "${length}"}
faults: [crash, power-loss, stop, pause, fail-sync, reset]
warmup: 200ms
duration: 3s
