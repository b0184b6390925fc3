# How each bug looks. The names are the ids of bugs.yaml.
- name: "1307"
  reason: A query has begun after the server's last error message, and its connection never returns to the pool.
  promise: "not true: the pool keeps its size"
  log: cannot switch to state
