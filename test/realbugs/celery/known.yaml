# How each bug looks. The names are the ids of bugs.yaml.
- name: "8091"
  reason: The worker loses its connection and connects again, but takes no task.
  promise: "not true: the worker empties the queue once the faults are over"
  timeline:
    - Connection to broker lost
    - Connected to redis
