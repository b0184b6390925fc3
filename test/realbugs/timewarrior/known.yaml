# How each bug looks. The names are the ids of bugs.yaml.
- name: "778"
  reason: A killed command has replaced only some of its files.
  promise: "not true: undo removes the newest interval"
  faults: crash|kill-child|stop
