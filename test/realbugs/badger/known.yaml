# How each bug looks. The names are the ids of bugs.yaml, and those of the schedules found/new-NAME.json.
- name: "2207"
  reason: The process has ended while the file of a memtable was empty.
  promise: "not true: the store opens"
  message: [while opening memtables, Create a new file]
  faults: crash|power-loss

- {name: new-deleted-key, link: ../new-bugs.md, oracle: linearizability, message: a key has a value that no order}
- {name: new-drop-prefix, link: ../new-bugs.md, message: "not true: the store answers reads"}
- {name: new-dropped-keys, link: ../new-bugs.md, oracle: linearizability, message: a key has a value that no order}
- {name: new-torn-key, link: ../new-bugs.md, promise: "not true: the store opens", message: checksum for data key}
- {name: new-torn-manifest, link: ../new-bugs.md, promise: "not true: the store opens", message: manifest has checksum mismatch}
- {name: new-unsynced-manifest, link: ../new-bugs.md, promise: "not true: the store opens", message: file does not exist for table}
