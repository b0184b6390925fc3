# How each bug looks. The names are the ids of bugs.yaml.
- name: "582"
  reason: The driver has sent a statement again whose answer did not arrive, and has reported success.
  promise: "not true: an Exec runs at most once"
  message: "its error was <nil>"
