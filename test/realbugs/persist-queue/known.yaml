# How each bug looks. The names are the ids of bugs.yaml.
- name: "180"
  reason: The file info cannot be read after a power loss.
  promise: "not true: the queue opens"
  message: _loadinfo
  faults: power-loss
