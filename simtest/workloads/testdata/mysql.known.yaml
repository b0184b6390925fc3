- name: lost-rename
  reason: MariaDB 10.11 acknowledges RENAME TABLE without syncing the directory, so a power loss can undo it.
  oracle: always
  promise: "not true: a table keeps its values until it is emptied or dropped"
  faults: power-loss
  timeline: {regexp: 'loses the renaming of \S+\.frm'}
