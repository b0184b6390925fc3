# Written by sim init. Variables and env_file were replaced by their values, so look for secrets before you commit it.
# cache, queue, store: It gets only faults that databases and brokers survive as they are shipped. To widen them, add crash and power-loss to its faults, or write usual.
date: 2026-12-30T12:39:00Z
duration: 3s # of the faults; raise it if the tests take longer
servers:
  cache:
    run: [redis-server, --protected-mode, no, --loglevel, warning, --hz, 1]
    ports: [6379]
    faults: [stop, pause, partition, one-way, client-cut, reset, silence, clog, degrade]
  queue:
    run: [redis-server, --protected-mode, no, --loglevel, warning, --hz, 1]
    ports: [6379]
    faults: [stop, pause, partition, one-way, client-cut, reset, silence, clog, degrade]
  store:
    run: [redis-server, --protected-mode, no, --loglevel, warning, --hz, 1]
    ports: [6379]
    faults: [stop, pause, partition, one-way, client-cut, reset, silence, clog, degrade]
  api:
    run: [python3, -u, /app/api.py]
    env:
      FIXED: ""
    mount:
      /app: ./app
    ports: [8080]
clients:
  e2e:
    tests: [python3, -m, pytest, -q, --tb=no, --assert=plain, -p, no:cacheprovider]
    # always: [TEST] # the tests that must also pass during the faults
    # reset: COMMAND # removes what an earlier repetition has left behind
    workdir: /tests
    env:
      PYTEST_DISABLE_PLUGIN_AUTOLOAD: 1
    mount:
      /tests: ./tests
