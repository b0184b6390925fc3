# A store with a flaw. check.sh sets the flaw and the promise.
settings:
  flaw: [none]
  level: [durable]
servers:
  store:
    run: /usr/bin/python3 -S /app/store.py ${flaw}
    mount: {/app: ./}
clients:
  check: {workload: redis, servers: "store:6379,store:6380", promises: "${level}", args: -life-cycle always}
faults: none
duration: 2s
settle: 10s
accept: [skipped-operations] # one flaw refuses commands
