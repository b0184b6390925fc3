# How each bug looks. The names are the ids of bugs.yaml.
- name: "758"
  reason: The worker has lost its connection while it took a job, which is now in no queue.
  promise: "not true: no job stays queued"
  message: the queue has 0 jobs
  log: Could not connect to Redis instance
