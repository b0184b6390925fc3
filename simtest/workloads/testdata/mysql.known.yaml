# Not all of these are bugs of MariaDB. docs/simulate/workloads.md#known-failures-of-mariadb has the evidence.

- name: lost-rename
  reason: >-
    A real bug, also on ext4 and XFS. MariaDB 10.11 acknowledges RENAME TABLE without syncing the directory, so a
    power loss can undo it.
  oracle: always
  promise: "not true: a table keeps its values until it is emptied or dropped"
  faults: power-loss
  timeline: {regexp: 'loses the renaming of \S+\.frm'}

- name: table-half-altered
  reason: >-
    The same cause as lost-rename. ALTER, OPTIMIZE and TRUNCATE do not sync their renames either, so a table's files
    can disagree with InnoDB's dictionary.
  oracle: always
  promise: "not true: each table can be read after the faults"
  message: {regexp: 'Tablespace is missing for a table|is corrupted\. Please drop the table'}
  timeline: "loses the renaming of *#sql-*"

- name: rename-not-replayed
  reason: >-
    The same cause as lost-rename. If a power loss undoes the renaming of a table's data, InnoDB may fail to replay it
    and never start again.
  oracle: exit
  promise: db exits again and again* Aborting
  log: {regexp: 'InnoDB: Plugin initialization aborted with error (Tablespace already exists|Tablespace not found|Data structure corruption)'}
  timeline: {regexp: 'loses the renaming of \S+\.ibd'}

# This pattern is wider than its cause, because it also matches a rename that had ended before the power loss.
- name: ddl-log-removed-unread
  reason: >-
    A real bug. A start that fails, as on a full disk, removes the log of unfinished DDL statements without having
    replayed it. So a RENAME TABLE that a power loss has interrupted stays half done.
  oracle: always
  promise: "not true: a table keeps its values until it is emptied or dropped"
  faults: [power-loss, full-disk]
  timeline: [renames *.ibd to *, "Unknown/unsupported storage engine: InnoDB", removes /data/ddl_recovery.log]
  within: 2s

- name: no-write-without-server
  reason: &server-down The only server does not start any more, which is a violation of its own.
  promise: "not true: a new write reaches every server after the faults"
  after: db exits again and again*

- name: no-answer-without-server
  reason: *server-down
  promise: "not true: the primary answers after the faults"
  after: db exits again and again*

# This pattern is wider than its cause, so it may hide another failure after a power loss.
- name: visible-before-synced
  reason: >-
    Intended by InnoDB (see trx_t::commit_state). It shows a commit to readers before its log is synced, so a power
    loss can undo what they have read.
  oracle: transactions
  promise: "transactions violate read committed: two reads of a list have incompatible orders"
  message: "T2: * -> unknown"
  timeline: loses unsynced bytes * of /data/ib_logfile0
