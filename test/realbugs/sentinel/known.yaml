# How each bug looks. The names are the ids of bugs.yaml.
- name: empty-master
  reason: The master restarts before the Sentinels notice, and both replicas, which never went down, copy its empty data.
  promise: an acknowledged item is lost
  timeline:
    - {regexp: '^(crash|power loss|stop) of redis-1|redis-1.* Redis is now ready to exit'}
    - {regexp: 'redis-1: .*Replication ID mismatch'}
    - {regexp: 'redis-2: .*Flushing old data'}
  unless: [{regexp: '^(crash|power loss|stop) of redis-[23]|redis-[23].* Redis is now ready to exit|\+switch-master'}]
