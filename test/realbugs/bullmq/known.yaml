# How each bug looks. The names are the ids of bugs.yaml.
- name: "4585"
  reason: Redis was down and has refused the worker, which takes no job after Redis has returned.
  promise: "not true: the worker empties the queue once the faults are over"
  faults: crash|stop
  log: {regexp: '^worker: .*(ECONNREFUSED|ETIMEDOUT|EHOSTUNREACH)'}
