# How each bug looks. The names are the ids of bugs.yaml.
- name: "1718"
  reason: A command still waits, although a later one has its answer.
  promise: "not true: each command gets an answer or an error"
