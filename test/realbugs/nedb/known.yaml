# How each bug looks. The names are the ids of bugs.yaml.
- name: "235"
  reason: The database is empty after a power loss, because its new file was not synced.
  promise: "not true: old documents survive"
  message: 0 are left
  faults: power-loss
