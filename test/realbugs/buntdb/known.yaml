# How each bug looks. The names are the ids of bugs.yaml.
- name: "71"
  reason: The file ends with half a command. Zeros give another error, which the fixed release can have, too.
  message: "cannot open the store: unexpected EOF"
  faults: power-loss
