- name: KIP-966
  link: https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas
  reason: The last replica that was in sync leads again after its power loss, and the other shortens its log to match.
  oracle: always
  promise: "not true: an acknowledged offset holds its record"
  faults: power-loss
  # One power loss is all that min.insync.replicas=2 covers.
  unless:
    - {regexp: '^power loss of'}
    - {regexp: '^power loss of'}
