# How each bug looks. The names are the ids of bugs.yaml.
- name: "4925"
  reason: >-
    A follower catches up by a list of changes, a server becomes the leader, and a follower catches up from it in the same
    way. In the end, a server lacks nodes that others have.
  promise: "not true: all servers have the same nodes"
  timeline:
    - Getting a diff from the leader
    - LEADING - LEADER ELECTION TOOK
    - Getting a diff from the leader
