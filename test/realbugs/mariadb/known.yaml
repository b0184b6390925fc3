# How each bug looks. The names are the ids of bugs.yaml.
- name: repeatable-read
  reason: A write applies to the newest row, although the transaction has read an older one.
  promise: "transactions violate snapshot isolation: a lost update"
