# How each bug looks. The names are the ids of bugs.yaml.
- name: wal-reset
  reason: Rows are lost or the file is corrupt, although no process was killed and the disk has done nothing wrong.
  promise: {regexp: 'not true: the database is intact|an (acknowledged item|item that was read before) is lost'}
  settings: {journal: [wal]}
  without: [crash, power-loss, kill-child, stop]
