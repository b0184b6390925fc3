- name: forgets
  reason: The server keeps its last number only in memory.
  oracle: exit
  message: a number came twice
  faults: crash
