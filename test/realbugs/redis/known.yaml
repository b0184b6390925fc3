# How each bug looks. The names are the ids of bugs.yaml.
- name: "10737"
  reason: The folder is not synced after the manifest was renamed, so a power loss brings back an old manifest, or none.
  message: {regexp: "is lost|^transactions |doesn't exist|No such file"}
  faults: power-loss
  files: {regexp: 'appendonly\.aof\.manifest$'}
  unless: [{regexp: '^power loss of redis'}, "The AOF directory appendonlydir doesn't exist"] # another bug, which 7.0.4 still has
