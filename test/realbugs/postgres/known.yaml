# How each bug looks. The names are the ids of bugs.yaml.
- name: serializable
  reason: A reader misses its conflict with the insertion of a row that a third transaction has updated since.
  promise: "transactions are not serializable: write skew (G2-item)"
  without: [fail-sync, sync-errors]

- name: failed-sync
  reason: A checkpoint cannot sync a file, the server goes on, and a power loss takes the pages that were not written.
  message: {regexp: 'a committed write is lost|^transactions |could not read block|invalid page|unexpected zero page|missing chunk'}
  faults: [fail-sync|sync-errors, power-loss]
  timeline:
    - {regexp: 'ERROR: +could not (fsync file|access status of transaction)'}
    - {regexp: '^power loss of db'}
