# How each bug looks. The names are the ids of bugs.yaml.
- name: "2779"
  reason: The first primary is still running when its successor's lock has expired, and takes the lock without a promotion.
  promise: an acknowledged item is lost
  timeline:
    - {regexp: 'second: .*promoted self to leader'}
    - {regexp: 'first: .*acquired session lock as a leader'}
  unless:
    - {regexp: 'second: .*promoted self to leader'}
    - {regexp: 'first: .*promoted self to leader'}
